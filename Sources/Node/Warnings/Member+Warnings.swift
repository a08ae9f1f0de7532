package import ACSMembership

/// The tag with the kinds of a member's warnings. Only kinds travel: the reader has the sentences.
enum WarningTag {
    /// The tags of all members travel in each exchange of lists.
    static let maxBytes: Int = 128
    /// Stands for the kinds that have found no room.
    static let more: String = "more"
    static let none: String = "none"

    /// The values to try, from the one that tells the most to the shortest.
    static func values(of kinds: [WarningKind]) -> [String] {
        guard !kinds.isEmpty else { return [none] }
        let names: [String] = kinds.map(\.rawValue)
        let lists: [[String]] = [names] + names.indices.reversed().map { names.prefix($0) + [more] }
        return lists.map { $0.joined(separator: ",") }.filter { $0.utf8.count <= maxBytes }
    }

    /// Any host may have sent `value`. A word of another form than a kind's counts as `more`.
    static func kinds(in value: String) -> [String] {
        guard value != none else { return [] }
        let words: [String] = value.split(separator: ",", omittingEmptySubsequences: false).map {
            (1...32).contains($0.utf8.count) && $0.utf8.allSatisfy(isOfKind) ? String($0) : more
        }
        var seen: Set<String> = []
        let kinds: [String] = words.filter { $0 != more && seen.insert($0).inserted }
        let isWhole: Bool = kinds.count <= Warning.maxCount && !words.contains(more)
        return kinds.prefix(Warning.maxCount) + (isWhole ? [] : [more])
    }

    private static func isOfKind(_ byte: UInt8) -> Bool {
        (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(byte) || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
            || byte == UInt8(ascii: "_")
    }
}

extension ACSMembership.Member {
    /// The release that it announces, if that is short and printable.
    package var release: String? {
        tags.values[MemberTags.Key.version].flatMap { text in
            (1...32).contains(text.utf8.count) && text.utf8.allSatisfy { (0x21...0x7e).contains($0) } ? text : nil
        }
    }

    /// As it last announced them. `nil` if they are unknown: it announces none, as an agent does, or it was well and
    /// does not answer now.
    package var warnings: [Warning]? {
        guard nodeID != nil, let value = tags.values[MemberTags.Key.warnings] else { return nil }
        let subject: String = status == .failed || status == .left ? "\(name) last reported that it" : name
        let found: [Warning] = WarningTag.kinds(in: value).map { kind in
            let other: String = kind == WarningTag.more ? "more warnings" : "the warning \(kind)"
            let predicate: String = WarningKind(rawValue: kind)?.predicate ?? "has \(other): see its own status"
            return Warning(kind: kind, message: "The node \(subject) \(predicate).")
        }
        return found.isEmpty && status != .alive ? nil : found
    }
}
