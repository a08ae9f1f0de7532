internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSStore

extension CollectionDeclaration {
    /// The text of the collection or view in the OpenAPI document, with the rules that its schemas cannot express.
    var documentNote: String {
        let title: String = layout.view == nil ? "The records of the collection" : "The rows of the view"
        let paragraphs: [[String]] = [["\(title) `\(name)`."], accessNotes, fieldNotes, limitNotes]
        return paragraphs.filter { !$0.isEmpty }.map { $0.joined(separator: " ") }.joined(separator: "\n\n")
    }

    private var accessNotes: [String] {
        guard !readers.followsServer else { return [] }
        let verbs: [Verb] = layout.view == nil ? Verb.allCases : [.read]
        var notes: [String] = verbs.map { "May \($0.rawValue): \(Self.roleList(access(to: $0)))." }
        if let owner { notes.append("`owner` reaches the records whose `\(owner.name)` is the JWT's `sub`.") }
        if let team {
            notes.append("`team` reaches the records whose `\(team.column.name)` is in the claim `\(team.claim)`.")
        }
        return notes + ["An admin token has every right."]
    }

    private var fieldNotes: [String] {
        var notes: [String] = []
        if !key.isEmpty {
            let names: String = Self.codeList(key.map(\.name))
            notes.append("The node derives the id from \(names), which cannot change. A second `POST` gets 409.")
        }
        for field in fields {
            if let writers = field.writers { notes.append("May change `\(field.name)`: \(Self.roleList(writers)).") }
            if let target = field.references { notes.append("`\(field.name)` holds an id of `\(target)`.") }
        }
        return notes
    }

    private var limitNotes: [String] {
        var ofPublic: UserLimits? = publicLimits == limits ? nil : publicLimits
        // Records without an owner are not counted.
        ofPublic?.recordCount = nil
        return Self.note(on: limits, for: "each user") + Self.note(on: ofPublic, for: "`public`")
    }

    private static func note(on limits: UserLimits?, for callers: String) -> [String] {
        guard let limits else { return [] }
        var parts: [String] = []
        if let count = limits.recordCount { parts.append("\(count) records (403)") }
        if let bytes = limits.recordBytes { parts.append("\(bytes) bytes in a record (413)") }
        if let rate = limits.writes { parts.append("writes at \(rate.text) (429)") }
        return parts.isEmpty ? [] : ["Limits for \(callers): \(parts.joined(separator: ", "))."]
    }

    private static func roleList(_ access: Access) -> String {
        if access.isPublic { return "anybody" }
        return access.roles.isEmpty ? "no role" : codeList(access.roles.sorted())
    }

    private static func codeList(_ names: [String]) -> String { names.map { "`\($0)`" }.joined(separator: ", ") }
}
