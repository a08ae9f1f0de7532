internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

/// The settings below `node.http.roles`, whose keys have the names of the user's roles.
extension SettingsTable {
    static let rolesKey: String = "node.http.roles"
    static let maximumRoleCount: Int = 100

    /// The settings of the role that this key names, or lies below; none for any other key.
    static func roleSettings(at key: String) -> [Setting] {
        guard key.hasPrefix(rolesKey + ".") else { return [] }
        let role = String(key.dropFirst(rolesKey.count + 1).prefix { $0 != "." })
        return [
            Setting("\(rolesKey).\(role).token", .accessToken, "") { $0.settings.http.roles[role] = .token($1) },
            Setting("\(rolesKey).\(role).tokens_file", .secretsPath, "") { $0.settings.http.roles[role] = .file($1) },
        ]
    }

    static func isRoleName(_ name: String) -> Bool { RowKey.isFieldName(name.utf8) && name != "public" }
}
