internal import ACSReplicatedData
internal import ACSStore

/// The declarations of the whole cluster, as their one replicated record has them.
///
/// Each `apply` writes all parts of the text and their number with one stamp, so the later of two wins whole. It also
/// replaces the elements of a set by its own label. Only the labels of concurrent ones stay beside each other.
package struct SharedDeclarations: Sendable, Equatable {
    /// One `apply`.
    package struct Origin: Sendable, Equatable, CustomStringConvertible {
        let nodeName: String
        let milliseconds: Int64

        /// Such as `applied on office at 2026-01-02T03:04:05.678Z`.
        package var description: String { "applied on \(nodeName) at \(Timestamp.format(milliseconds))" }

        fileprivate var label: String { "\(milliseconds) \(nodeName)" }
    }

    private enum Field: String {
        case parts, digest, label, labels

        var name: ArraySlice<UInt8> { ArraySlice(rawValue.utf8) }
    }

    /// More than the largest text takes.
    private static let maxPartCount: Int64 = 32

    /// A document for `collections_file`.
    package let text: String
    /// The `apply` that `text` comes from.
    package let origin: Origin
    /// Those that `origin` had not seen, and has replaced.
    package let lost: [Origin]
    /// See `Declarations.digest`.
    let digest: String?
    /// That of the `apply` that `text` comes from.
    let stamp: Stamp

    /// `nil` for a record of another form.
    init?(_ record: UserRecord) {
        guard case .integer(let count)? = record[Field.parts.name].content, (1...Self.maxPartCount).contains(count),
            let origin = Origin(label: record[Field.label.name].bytes)
        else { return nil }
        self.origin = origin
        stamp = record.latestStamp
        text = String(decoding: (0..<Int(count)).flatMap { record[Self.name(ofPart: $0)].bytes }, as: UTF8.self)
        let labels: [ArraySlice<UInt8>] = StringSet.sortedElements(of: record[Field.labels.name]) ?? []
        lost = labels.compactMap { Origin(label: $0) }.filter { $0 != origin }
        digest = if case .string(let digest)? = record[Field.digest.name].content { digest } else { nil }
    }

    /// The write that replaces `old`.
    static func write(_ text: String, digest: String?, from origin: Origin, over old: SharedDeclarations?)
        -> RecordWrite
    {
        let parts: [FieldValue] = Self.parts(of: text)
        let count: Int = max(parts.count, old.map { Self.parts(of: $0.text).count } ?? 0)
        var values: [RecordWrite.Value] = (0..<count).map { (name(ofPart: $0), $0 < parts.count ? parts[$0] : .null) }
        values.append((Field.parts.name, FieldValue(.integer(Int64(parts.count)))))
        values.append((Field.digest.name, digest.map { FieldValue(.string($0)) } ?? .null))
        values.append((Field.label.name, FieldValue(.string(origin.label))))
        values.append((Field.labels.name, StringSet([origin.label]).value))
        var write = RecordWrite(.put, .sharedDeclarations, values)
        write.changes.sets = [Field.labels.name]
        return write
    }

    private static func name(ofPart index: Int) -> ArraySlice<UInt8> { ArraySlice("part\(index)".utf8) }

    /// No part ends within a Unicode scalar.
    private static func parts(of text: String) -> [FieldValue] {
        var rest: ArraySlice<UInt8> = ArraySlice(text.utf8)
        var parts: [FieldValue] = []
        while !rest.isEmpty {
            var end: Int = min(rest.startIndex + FieldValue.maxBytes, rest.endIndex)
            while end < rest.endIndex, UTF8.isContinuation(rest[end]) { end -= 1 }
            parts.append(FieldValue(.string(String(decoding: rest[..<end], as: UTF8.self))))
            rest = rest[end...]
        }
        return parts
    }
}

extension SharedDeclarations.Origin {
    fileprivate init?(label: ArraySlice<UInt8>) {
        let words: [Substring] = String(decoding: label, as: UTF8.self).split(separator: " ", maxSplits: 1)
        guard words.count == 2, let milliseconds = Int64(words[0]) else { return nil }
        self.init(nodeName: String(words[1]), milliseconds: milliseconds)
    }
}
