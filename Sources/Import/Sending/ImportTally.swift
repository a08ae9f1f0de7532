package import ACSAPIValues
internal import ACSCommands

/// What the answers to the requests of one pass have shown.
package struct ImportTally: Sendable {
    /// As the node's answers name them.
    private static let changes: [String] = ["created", "updated", "deleted"]

    let target: ImportTarget
    let isDryRun: Bool
    private(set) var created: Int = 0
    private(set) var updated: Int = 0
    private(set) var deleted: Int = 0
    var skipped: Int = 0
    /// In a dry run: the size of the records that would be updated or deleted.
    private(set) var replacedBytes: Int64 = 0
    /// In a dry run: the first loss that the node has found in a row.
    private(set) var loss: JSONObject?
    /// The replicas that the node could not ask.
    package var notAsked = NotAsked()
    /// In a dry run: for each of `changes`, the first ids.
    private var ids: [[String]] = [[], [], []]

    init(_ target: ImportTarget, isDryRun: Bool) {
        self.target = target
        self.isDryRun = isDryRun
    }

    /// The counts, for people.
    package var summary: String {
        let noun: String = target.collection == nil ? "todo" : "record"
        guard !isDryRun else {
            let changes: String = target.updates ? ", update \(updated), delete \(deleted)" : ""
            return
                "Would create \(created.counted(noun))\(changes), skip \(skipped) that \(target.updates ? "change nothing" : "exist")"
        }
        let changes: String = target.updates ? ", updated \(updated), deleted \(deleted)" : ""
        return
            "Created \(created.counted(noun))\(changes), skipped \(skipped) that \(target.updates ? "changed nothing" : "existed")"
    }

    /// In a dry run: a line with the first ids for each kind of change.
    package var examples: [String] {
        zip(["create", "update", "delete"], zip(ids, [created, updated, deleted])).compactMap { verb, change in
            let (ids, count): ([String], Int) = change
            return ids.isEmpty ? nil : "  \(verb) \(RecordFault.quoteEach(ids))" + (count > ids.count ? ", …" : "")
        }
    }

    /// The members of the result for programs.
    package var json: [(String, JSONValue)] {
        let isTodos: Bool = target.collection == nil
        let members: [(String, JSONValue?)] = [
            ("created", .integer(created)), ("updated", isTodos ? nil : .integer(updated)),
            ("deleted", isTodos ? nil : .integer(deleted)), ("skipped", .integer(skipped)),
            ("dry_run", isDryRun ? .boolean(true) : nil), ("not_asked", notAsked.json),
        ]
        return members.compactMap { name, value in value.map { (name, $0) } }
    }

    /// Throws unless the counts of an answer fit a request with so many rows.
    static func check(_ answer: JSONObject, rowCount: Int) throws {
        guard answer.integer("created") != nil,
            changes.allSatisfy({ (0...Int64(rowCount)).contains(answer.integer($0) ?? 0) })
        else { throw CommandFailure("the node's answer does not tell how many rows it has written") }
    }

    /// Takes all but the counts from an answer. The losses of deletes are judged by their sum.
    mutating func note(_ answer: JSONObject, to kind: ImportBatch.Kind) {
        notAsked.note(answer)
        replacedBytes += Int64(UInt32(clamping: answer.integer("replaced_bytes") ?? 0))
        if kind != .deletes { loss = loss ?? answer.objects("losses").first }
    }

    /// Takes the counts from an answer that has passed `check`. `rowCount`: the rows of its request that are no deletes.
    mutating func count(_ answer: JSONObject, rowCount: Int) {
        let counts: [Int] = Self.changes.map { Int(answer.integer($0) ?? 0) }
        created += counts[0]
        updated += counts[1]
        deleted += counts[2]
        skipped += rowCount - counts[0] - counts[1]
        ids = zip(ids, Self.changes).map { Array(($0 + answer.strings($1 + "_ids")).prefix(10)) }
    }
}
