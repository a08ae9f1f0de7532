internal import ACSRuntime

extension Settings {
    /// The settings of a node: flags override the file, and the file overrides the defaults. Reads the file and the
    /// file of the cluster key, and opens or creates nothing else. Throws all faults of both at once.
    ///
    /// - Parameters:
    ///   - flags: by name, without dashes. `config` names the file.
    ///   - hostName: the node's name if neither the flags nor the file have one.
    ///   - isReload: leaves out the cluster key, which may have come through a pipe. An empty file is a fault then, since an
    ///     editor may be writing it.
    ///   - workingDirectory: that of the node, if the node is another process.
    package static func resolve(
        _ flags: [String: String], given: GivenSettings = GivenSettings(), transports: TransportRegistry,
        hostName: String = ConfigurationFile.hostName(), isReload: Bool = false, workingDirectory: String? = nil
    ) throws(ConfigurationError) -> Self {
        let path = flags["config"]
        var (text, isReadableByAll) = (given.yaml, false)
        var faults: [ConfigurationFault] = []
        var draft = SettingsDraft(transports: transports)
        do throws(ConfigurationError) {
            if let path { (text, isReadableByAll) = try ConfigurationFile.read(path) }
        } catch { faults = error.faults }
        do throws(ConfigurationError) {
            draft = try SettingsDraft(yaml: text, flags: flags, given: given, transports: transports)
        } catch { faults += error.faults }
        guard faults.isEmpty else { throw ConfigurationError(path: path, faults: faults) }
        draft.settings.locator = FileLocator(configuration: path, workingDirectory: workingDirectory)
        var exposedKeyFile: String?
        do throws(ConfigurationFault) {
            exposedKeyFile = isReload ? nil : try draft.readKeyFile()
        } catch { throw ConfigurationError(path: path, faults: [error]) }
        let viewsPath: String? = draft.views.isEmpty ? nil : path
        let collectionsPath: String? = try draft.readCollectionsFile(mayBeEmpty: !isReload)
        draft.settings.collections = try given.declarations(besides: draft.settings.collections)
        var settings = draft.finished(hostName: hostName)
        settings.declarationFiles = [path, collectionsPath].compactMap(\.self)
        settings.views = try given.views(besides: draft.views)
            .compiled(over: settings.collections, path: viewsPath ?? collectionsPath)
        let mayLackRoles: Bool = settings.mayLackRoles(saysShared: draft.sharesDeclarations == true)
        settings.warnings += settings.declarationWarnings + (mayLackRoles ? settings.roleWarnings : [])
        if !isReload, let fault = settings.cluster?.keyringFault ?? settings.cluster?.clearFault {
            throw ConfigurationError(path: path, faults: [fault])
        }
        faults = settings.declarationFaults(mayLackRoles: mayLackRoles)
        guard faults.isEmpty else { throw ConfigurationError(path: path, faults: faults) }
        if let fault = draft.rpcFault ?? settings.clearKeysFault {
            throw ConfigurationError(path: path, faults: [fault])
        }
        // A failed command leaves such a file.
        if let path, text.allSatisfy(\.isWhitespace) {
            if isReload { throw ConfigurationError(path: path, faults: [.emptyFile]) }
            settings.isFileEmpty = true
            settings.warnings.append(ConfigurationFault(location: path, message: "the file is empty; defaults apply"))
        }
        if let warning = settings.backup.warning { settings.warnings.append(warning) }
        settings.exposedFile = isReadableByAll && draft.isFileSecret ? path : exposedKeyFile
        return settings
    }
}

extension SettingsDraft {
    /// Reads the text of a file, then the flags, and checks the settings that depend on each other.
    init(
        yaml text: String, flags: [String: String] = [:], given: GivenSettings = GivenSettings(),
        transports: TransportRegistry,
        variables: @escaping Interpolation.Variables = Environment.content
    ) throws(ConfigurationError) {
        let table = SettingsTable(transports)
        self.init(transports: transports)
        settings.locator = FileLocator(configuration: flags["config"])
        var reader = SettingsReader(table, variables: variables)
        reader.read(text, under: given, into: &self)
        var relations = SettingRelations(table: table, lines: reader.lines, flags: flags)
        relations.checkFile(self)
        // The older section of a transport also chooses that transport.
        if olderBindAddress != nil { transport = transport ?? olderTransport }
        let bindAddressOfFile = bindAddress ?? olderBindAddress
        (bindAddress, olderBindAddress, olderTransport) = (nil, nil, nil)

        let flagFaults = read(flags, by: table)
        relations.checkFlags(self)
        bindAddress = bindAddress ?? olderBindAddress ?? bindAddressOfFile
        relations.checkTransport(&self)

        let relationFaults = relations.faults
        let faultsOfFile = (reader.faults + relationFaults.filter { $0.line != nil }).enumerated()
            .sorted { ($0.element.line ?? 0, $0.offset) < ($1.element.line ?? 0, $1.offset) }.map(\.element)
        let faults = faultsOfFile + flagFaults + relationFaults.filter { $0.line == nil }
        guard faults.isEmpty else { throw ConfigurationError(faults: faults) }
    }

    /// The file that the setting `key` means.
    func locate(_ path: String, key: String) throws(ConfigurationFault) -> String {
        do { return try settings.locator.locate(path, key: key) } catch {
            throw ConfigurationFault(location: key, message: "\(error.path): \(error.reason)")
        }
    }

    /// Returns the path of the file, which the errors have too.
    fileprivate mutating func readCollectionsFile(mayBeEmpty: Bool) throws(ConfigurationError) -> String? {
        guard let collectionsFile else { return nil }
        let path: String
        do { path = try locate(collectionsFile, key: "collections_file") } catch {
            throw ConfigurationError(faults: [error])
        }
        let text = try ConfigurationFile.read(path).text
        var reader = DeclarationReader()
        do throws(ConfigurationFault) {
            guard settings.collections.isEmpty else {
                throw ConfigurationFault(location: "", message: "expected collections or collections_file, found both")
            }
            guard mayBeEmpty || !text.allSatisfy(\.isWhitespace) else { throw .emptyFile }
            settings.collections = try YAMLDocument.compose(text).map { reader.read(file: $0) } ?? []
            guard views.isEmpty || reader.views.isEmpty else {
                throw ConfigurationFault(
                    location: "views", message: "expected here or in the configuration, found in both")
            }
            views += reader.views
        } catch { throw ConfigurationError(path: path, faults: [error]) }
        guard reader.faults.isEmpty else { throw ConfigurationError(path: path, faults: reader.faults) }
        return path
    }

    private mutating func read(_ flags: [String: String], by table: SettingsTable) -> [ConfigurationFault] {
        var faults: [ConfigurationFault] = []
        for setting in table.settings {
            guard let flag = setting.flag, let text = flags[flag], !(text.isEmpty && setting.rule.isEmptyAbsent) else {
                continue
            }
            var items = [text]
            if let list = setting.list {
                items = list.items(in: text)
                guard items.count <= list.maximum else {
                    faults.append(
                        ConfigurationFault(location: "-\(flag)", message: list.refusal(found: "\(items.count)")))
                    continue
                }
                list.clear(&self)
            }
            for item in items where !setting.accept(item, &self) {
                faults.append(ConfigurationFault(location: "-\(flag)", message: setting.rule.refusal(of: item)))
            }
        }
        return faults
    }
}

extension ConfigurationFault {
    fileprivate static let emptyFile: ConfigurationFault = ConfigurationFault(
        location: "", message: "the file is empty")
}
