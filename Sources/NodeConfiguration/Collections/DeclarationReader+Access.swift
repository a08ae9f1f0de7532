internal import ACSAPIValues
internal import ACSReplicatedData
internal import ACSStore

/// The keys `access`, `owner`, `team`, `key` and `limits`.
extension DeclarationReader {
    private static let maximumKeyFieldCount: Int = 8

    mutating func readRights(_ parts: [Entry], into declaration: inout CollectionDeclaration) {
        let fields: [FieldDeclaration] = declaration.fields
        for entry in parts {
            switch entry.name {
            case "access":
                let rights: [String: Access] = access(entry, keys: ["read", "write", "create", "update", "delete"])
                (declaration.readers, declaration.writers) = (rights["read"] ?? Access(), rights["write"] ?? Access())
                for verb in CollectionDeclaration.Verb.writes { declaration.verbWriters[verb] = rights[verb.rawValue] }
            case "owner": declaration.owner = stringColumn(entry, among: fields)
            case "team":
                guard let (field, claim) = team(entry), let column = stringColumn(field, among: fields) else { break }
                declaration.team = CollectionDeclaration.Team(column: column, claim: claim)
            case "key": declaration.key = key(entry, among: fields)
            case "limits":
                declaration.limits = limits(entry, hasOwner: parts.contains { $0.name == "owner" })
                declaration.layout.recordBytes = declaration.limits?.recordBytes
            default: break
            }
        }
        declaration.layout.owner = declaration.owner?.storedName
        declaration.layout.team = declaration.team?.column.storedName
        for entry in parts where entry.name == "team" && declaration.team != nil {
            if declaration.team?.column == declaration.owner { fault(entry, "expected another field than the owner") }
        }
        for entry in parts where entry.name == "key" {
            do { try declaration.checkKey() } catch { fault(entry, error.message) }
        }
    }

    /// A right that is not named is nobody's. An `access` without a value is a fault, since it may have lost its lines.
    mutating func access(_ all: Entry, keys: [String]) -> [String: Access] {
        if all.node.isAbsent {
            fault(all, "expected a mapping with \(keys.prefix(2).joined(separator: " and ")), found nothing")
        }
        return Dictionary(
            uniqueKeysWithValues: entries(of: all.node, at: all.path, keys: keys).map { ($0.name, roles($0)) })
    }

    mutating func roles(_ entry: Entry) -> Access {
        let names: Set<String> = Set(oneOrMany(entry).compactMap { text($0) })
        return Access(isPublic: names.contains("public"), roles: names.subtracting(["public"]))
    }

    mutating func team(_ all: Entry) -> (field: Entry, claim: String)? {
        let parts: [Entry] = all.node.text == nil ? entries(of: all.node, at: all.path, keys: ["field", "claim"]) : []
        guard let field = parts.first(where: { $0.name == "field" }),
            let claim = parts.first(where: { $0.name == "claim" && !$0.node.isAbsent })
        else {
            fault(all, "expected a field and a claim, such as {field: board, claim: groups}")
            return nil
        }
        return parsed(claim, "the name of a claim") { $0.isEmpty ? nil : (field, $0) }
    }

    private mutating func oneOrMany(_ entry: Entry) -> [Entry] {
        entry.node.text == nil || entry.node.isAbsent ? elements(entry) : [entry]
    }

    private mutating func stringColumn(_ entry: Entry, among fields: [FieldDeclaration]) -> CollectionLayout.Column? {
        let field: FieldDeclaration? = parsed(entry, "a declared field of the type string") { name in
            fields.first { $0.name == name && $0.type == .string }
        }
        if field?.isAutomatic == true { fault(entry, "each write sets that field; expected one without auto") }
        return field?.column
    }

    private mutating func key(_ all: Entry, among fields: [FieldDeclaration]) -> [CollectionLayout.Column] {
        let items: [Entry] = oneOrMany(all)
        let columns: [CollectionLayout.Column] = items.prefix(Self.maximumKeyFieldCount).compactMap { item in
            parsed(item, "a declared field that is not json, a counter, a set or automatic") { name in
                fields.first { $0.name == name && $0.type != .json && $0.column.kind == .plain && !$0.isAutomatic }?
                    .column
            }
        }
        if !(1...Self.maximumKeyFieldCount).contains(items.count) || Set(columns).count < columns.count {
            fault(all, "expected 1 to \(Self.maximumKeyFieldCount) different fields")
        }
        return columns
    }

    private mutating func limits(_ all: Entry, hasOwner: Bool) -> UserLimits {
        if all.node.isAbsent { fault(all, "expected a mapping with records, record_size or writes, found nothing") }
        var limits: UserLimits = .init()
        for entry in entries(of: all.node, at: all.path, keys: DeclarationKey.Limit.names) {
            switch entry.name {
            case "records":
                if !hasOwner { fault(entry, "counts the records of each owner, so expected `owner: FIELD` too") }
                limits.recordCount = parsed(entry, "1 to \(UserLimits.maximumRecordCount)") {
                    Int($0).flatMap { (1...UserLimits.maximumRecordCount).contains($0) ? $0 : nil }
                }
            case "record_size":
                limits.recordBytes = quantity(entry, "a size such as 16KiB, up to 16MiB") {
                    Quantity.bytes($0).flatMap { (1...16 << 20).contains($0) ? $0 : nil }
                }
            default: limits.writes = parsed(entry, UserLimits.Rate.expectation, UserLimits.Rate.init)
            }
        }
        return limits
    }
}
