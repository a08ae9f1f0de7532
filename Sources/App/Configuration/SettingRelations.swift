internal import Operations
internal import TransportKit

/// Checks settings that depend on each other.
struct SettingRelations {
    let table: SettingsTable
    /// See `SettingsReader.lines`.
    let lines: [String: Int]
    let flags: [String: String]
    private(set) var faults: [ConfigurationFault] = []

    init(table: SettingsTable, lines: [String: Int], flags: [String: String]) {
        self.table = table
        self.lines = lines
        self.flags = flags
    }

    /// Checks the settings that only the file can have.
    mutating func checkFile(_ draft: SettingsDraft) {
        let tls = ["cert", "key", "client_ca"].map { "node.http.tls.\($0)" }
        if let first = tls.first(where: { lines[$0] != nil }) {
            for needed in tls.prefix(2) where lines[needed] == nil {
                let name = needed.split(separator: ".").last ?? ""
                faultInFile(first, "expected \(name) beside it, found nothing")
            }
        }
        for key in ["node.http.token", "node.http.admin_token"] where lines[key] != nil {
            faultInFile("\(key)s_file", "expected either this or \(key), found both")
        }
        for key in ["cluster.encrypt_key", "cluster.encrypt_keys"] where lines[key] != nil {
            faultInFile(SettingsDraft.keyFileSetting, "expected either this or \(key), found both")
        }
        guard let plugin = draft.olderTransport, let section = plugin.olderSection else { return }
        let key = "node.\(section).bind_addr"
        if draft.bindAddress != nil {
            faultInFile(key, "expected either this or node.transport.bind_addr, found both")
        } else if let found = draft.transport, found != plugin {
            faultInFile(
                key,
                "expected node.transport.kind \(plugin.kind) with it, found \(found.kind); use node.transport.bind_addr"
            )
        }
    }

    /// Compares the older and the newer flag for the bind address. If both are given, they must agree.
    mutating func checkFlags(_ draft: SettingsDraft) {
        guard let older = draft.olderBindAddress, let new = draft.bindAddress, older != new else { return }
        let name = draft.olderTransport?.olderSection ?? ""
        let message = "expected the same as -\(name)-addr (\(older)), found \(new); give one of them"
        faults.append(ConfigurationFault(location: SettingsTable.bindFlag, message: message))
    }

    /// Checks the settings that only one transport has. They need that transport, and their addresses must differ from
    /// the bind address.
    ///
    /// - Parameter found: the faults so far. If the kind of the transport could not be read, the settings are not
    ///   compared with it.
    mutating func checkTransport(_ draft: SettingsDraft, faults found: [ConfigurationFault]) {
        let kind = "node.transport.kind"
        let isKindUnknown = found.contains {
            $0.location.isEmpty || kind.hasPrefix($0.location) || $0.location.isSame(as: "-transport")
        }
        for option in table.transports.options {
            guard let value = draft.cluster.transportValues[option.name] else { continue }
            if !isKindUnknown, let refusal = table.transports.refusal(of: option, with: draft.transport) {
                fault(option, refusal)
            } else if case .address(let address) = value, address.port != 0, address == draft.bindAddress {
                fault(option, "expected another address than bind_addr, found \(address)")
            }
        }
    }

    private mutating func fault(_ option: TransportOption, _ message: String) {
        if flags[option.flag] != nil {
            faults.append(ConfigurationFault(location: "-\(option.flag)", message: message))
        } else {
            faultInFile("node.transport.\(option.name)", message)
        }
    }

    /// Does nothing if the file does not have the setting.
    private mutating func faultInFile(_ key: String, _ message: String) {
        guard let line = lines[key] else { return }
        faults.append(ConfigurationFault(location: key, line: line, message: message))
    }
}
