internal import ACSRuntime
internal import Keys
internal import TransportKit

extension SettingsTable {
    /// The settings of a keyring.
    static let keys = [
        Setting(
            SettingsDraft.keyFileSetting, .secretsPath, default: "null",
            "A file with the cluster key, instead of encrypt_key, such as a secret of Kubernetes or Compose. The node reads it at the start."
        ) { $0.keyFile = $1 },
        Setting.list(
            "cluster.encrypt_keys", upTo: Keyring.maxCount, "keys", .keyringEntry,
            "Up to 8 cluster keys, instead of encrypt_key: the first key encrypts, and any key decrypts. The word clear stands for no key, while a "
                + "cluster goes from clear to encrypted or back. \"auto-cluster-sync keys\" changes the keys of a running cluster.",
            \.cluster.encryptKeys),
        Setting(
            NodeSettings.keyringFileSetting, .path,
            "The file in which the node keeps its cluster keys once \"auto-cluster-sync keys\" has changed them. The file then overrides "
                + "encrypt_key and encrypt_keys. Default: the path of the database with .keyring appended."
        ) { $0.cluster.keyringFile = $1 },
    ]
}

extension ValueRule<Keyring.Entry> {
    fileprivate static var keyringEntry: Self {
        Self(expectation: "clear, or \(ValueRule<ClusterKey>.clusterKey.expectation)", isSecret: true, isGuard: true) {
            $0.lowercased() == KeyName.clear.description ? .clear : ClusterKey(base64: $0).map(Keyring.Entry.sealed)
        }
    }
}

extension SettingsDraft {
    static let keyFileSetting = "cluster.encrypt_key_file"
    /// A key has 44 characters. The rest is room for comments.
    package static let maxKeyFileBytes = 64 << 10

    /// Takes the cluster key from `keyFile`. Returns the path if every user of the machine may read the file. Blocks.
    mutating func readKeyFile() throws(ConfigurationFault) -> String? {
        guard let keyFile else { return nil }
        let path: String = try locate(keyFile, key: Self.keyFileSetting)
        func fault(_ message: String) -> ConfigurationFault {
            ConfigurationFault(location: Self.keyFileSetting, message: "\(path): \(message)")
        }
        let file: SmallFile
        do throws(SmallFile.Failure) {
            file = try SmallFile(path, maximumBytes: Self.maxKeyFileBytes)
        } catch {
            throw fault(error.description)
        }
        let rule = ValueRule<ClusterKey>.clusterKey
        let lines = SecretLine.all(in: file.text)
        guard let line = lines.first else { throw fault("it holds no key") }
        guard let key = rule.parse(line.text) else { throw fault(line.refusal(by: rule)) }
        guard lines.count == 1 else { throw fault("expected one key, found more in line \(lines[1].number)") }
        cluster.encryptKey = key
        return file.isReadableByAll ? path : nil
    }
}

extension NodeSettings.Cluster {
    /// The fault of `encryptKeys` as a whole.
    var keyringFault: ConfigurationFault? {
        guard let encryptKeys else { return nil }
        let message: String? =
            if encryptKey != nil {
                "expected either this or cluster.encrypt_key, found both"
            } else if encryptKeys.isEmpty {
                "expected at least one key, or null for none, found an empty list"
            } else if Keyring(encryptKeys) == nil {
                "expected each key once, found one again"
            } else if encryptKeys.count > 1, !transport.followsKeyring {
                "expected one key, since the transport \(transport.kind) has no keyring, found \(encryptKeys.count)"
            } else {
                nil
            }
        return message.map { ConfigurationFault(location: "cluster.encrypt_keys", message: $0) }
    }
}
