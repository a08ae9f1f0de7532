internal import TransportKit

/// Checks settings that depend on each other.
struct SettingRelations {
    let table: SettingsTable
    /// See `SettingsReader.lines`.
    let lines: [String: Int]
    let flags: [String: String]
    private(set) var faults: [ConfigurationFault] = []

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
        let jwt: [String] = SettingsTable.jwt.map(\.key).filter { lines[$0] != nil }
        if let last = jwt.last, jwt.count(where: { $0.hasSuffix("_file") || $0.hasSuffix("_url") }) != 1 {
            faultInFile(last, "expected exactly one of jwks_file, jwks_url and secret_file in node.http.jwt")
        } else if case .url(let url)? = draft.jwt.keys, !url.hasPrefix("https:") {
            faultInFile("node.http.jwt.jwks_ca", "expected a jwks_url with https beside it, found http")
        } else if lines["node.http.jwt.jwks_url"] == nil {
            faultInFile("node.http.jwt.jwks_ca", "expected jwks_url beside it, found nothing")
        }
        for key in ["cluster.encrypt_key", "cluster.encrypt_keys"] where lines[key] != nil {
            faultInFile(SettingsDraft.keyFileSetting, "expected either this or \(key), found both")
        }
        guard let section = draft.olderTransport?.olderSection, draft.bindAddress != nil else { return }
        faultInFile("node.\(section).bind_addr", "expected either this or node.transport.bind_addr, found both")
    }

    /// Compares the older and the newer flag for the bind address. If both are given, they must agree.
    mutating func checkFlags(_ draft: SettingsDraft) {
        guard let older = draft.olderBindAddress, let new = draft.bindAddress, older != new else { return }
        let name = draft.olderTransport?.olderSection ?? ""
        let message = "expected the same as -\(name)-addr (\(older)), found \(new); give one of them"
        faults.append(ConfigurationFault(location: SettingsTable.bindFlag, message: message))
    }

    /// Checks the settings that only one transport has. Their addresses must differ from the bind address.
    ///
    /// Those of another transport are dropped with a warning, so that `kind` alone changes the transport.
    mutating func checkTransport(_ draft: inout SettingsDraft) {
        let chosen = draft.transport ?? table.transports.standard
        for plugin in table.transports.plugins {
            for option in plugin.options {
                guard let value = draft.cluster.transportValues[option.name] else { continue }
                if plugin != chosen {
                    draft.cluster.transportValues[option.name] = nil
                    let message = "ignored, since only \(plugin.kind) has it and the transport is \(chosen.kind)"
                    draft.settings.warnings.append(fault(option, message))
                } else if case .address(let address) = value, address.port != 0, address == draft.bindAddress {
                    faults.append(fault(option, "expected another address than bind_addr, found \(address)"))
                }
            }
        }
    }

    private func fault(_ option: TransportOption, _ message: String) -> ConfigurationFault {
        guard flags[option.flag] == nil else {
            return ConfigurationFault(location: "-\(option.flag)", message: message)
        }
        let key = "node.transport.\(option.name)"
        return ConfigurationFault(location: key, line: lines[key], message: message)
    }

    /// Does nothing if the file does not have the setting.
    private mutating func faultInFile(_ key: String, _ message: String) {
        guard let line = lines[key] else { return }
        faults.append(ConfigurationFault(location: key, line: line, message: message))
    }
}
