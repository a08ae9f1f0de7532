internal import ACSAPIValues
internal import ACSReplication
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

extension Settings {
    /// For each `owner` that confines nobody.
    var ownerWarnings: [ConfigurationFault] {
        (collections + views).filter { $0.owner != nil && !$0.readers.union($0.writers).roles.contains(Access.owner) }
            .map {
                ConfigurationFault(
                    location: "\($0.layout.view == nil ? "collections" : "views").\($0.name).owner",
                    message: "has no effect unless access names owner, as in {read: [owner]}")
            }
    }

    /// The faults of each `access` that names a role which no token can have, or an owner without a field.
    var roleFaults: [ConfigurationFault] {
        let ofJWT: Set<String> = http.jwt == nil ? [] : [Access.owner, Access.authenticated]
        var faults: [ConfigurationFault] = ofJWT.intersection(http.roles.keys).sorted().map {
            ConfigurationFault(
                location: "\(SettingsTable.rolesKey).\($0)",
                message: "node.http.jwt needs this name; choose another one")
        }
        for each in collections + views {
            let location: String = "\(each.layout.view == nil ? "collections" : "views").\(each.name).access"
            let named: Set<String> = each.readers.union(each.writers).roles
            if http.jwt != nil, named.contains(Access.owner), each.owner == nil {
                let message: String = "names owner, so expected `owner: FIELD` beside access, found nothing"
                faults.append(ConfigurationFault(location: location, message: message))
            }
            for role in named.subtracting(http.roles.keys).subtracting(ofJWT).sorted() where http.jwt?.rolesClaim == nil
            {
                let hint: String =
                    [Access.owner, Access.authenticated].contains(role) ? ", which needs node.http.jwt" : ""
                let found: String = ConfigurationFault.quoted(role) + hint
                faults.append(
                    ConfigurationFault(
                        location: location,
                        message: "expected public or a role of \(SettingsTable.rolesKey), found \(found)"))
            }
        }
        return faults
    }
}
