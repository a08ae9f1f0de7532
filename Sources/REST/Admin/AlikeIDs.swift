internal import Foundation

/// The ids that are like any of some given ones, so that a spreadsheet may have made the one of the other. The set can have a
/// few more, since it keeps only hashes.
package struct AlikeIDs: Sendable {
    /// A text of up to so many bytes may be a word such as `TRUE` or `NaN`.
    private static let maxWordBytes: Int = 5
    /// A spreadsheet keeps so many digits of a number.
    private static let maxDigitCount: Int = 15
    private static let numberSigns: [UInt8] = Array("+-.eE".utf8)

    private let hashes: Set<UInt64>

    init(_ ids: [String]) {
        hashes = Set(ids.map { id in Array(id.utf8).withUnsafeBytes(Self.hash(ofID:)) })
    }

    /// Each id of a collection is tested, so the usual ones allocate nothing.
    func contains(_ id: UnsafeRawBufferPointer) -> Bool { hashes.contains(Self.hash(ofID: id)) }

    /// The text that alike ids share. It has no blanks, control characters and apostrophes. A number has one spelling, and
    /// a short word is in lower case.
    package static func likeness(of id: String) -> String {
        var id: String = id
        return id.withUTF8 { likeness(of: UnsafeRawBufferPointer($0)) } ?? id
    }

    /// `nil`: the id itself.
    private static func likeness(of id: UnsafeRawBufferPointer) -> String? {
        func isIgnored(_ byte: UInt8) -> Bool { byte <= UInt8(ascii: " ") || byte == UInt8(ascii: "'") }
        func isDigit(_ byte: UInt8) -> Bool { byte &- UInt8(ascii: "0") < 10 }
        guard !id.contains(where: isIgnored) else {
            let bare: [UInt8] = id.filter { !isIgnored($0) }
            return bare.withUnsafeBytes { likeness(of: $0) } ?? String(decoding: bare, as: UTF8.self)
        }
        var text: String { String(decoding: id, as: UTF8.self) }
        if !id.isEmpty, id.allSatisfy(isDigit) {
            let digits = UnsafeRawBufferPointer(
                rebasing: id[(id.dropLast().prefix { $0 == UInt8(ascii: "0") }.count)...])
            if digits.count <= maxDigitCount {
                return digits.count == id.count ? nil : String(decoding: digits, as: UTF8.self)
            }
        }
        let isNumeric: Bool = id.allSatisfy { isDigit($0) || numberSigns.contains($0) }
        if isNumeric, let number = Double(text), number.isFinite {
            return String(format: "%.\(maxDigitCount)g", number)
        }
        return id.count <= maxWordBytes ? text.lowercased() : nil
    }

    /// FNV-1a of the likeness.
    private static func hash(ofID id: UnsafeRawBufferPointer) -> UInt64 {
        func hash(_ bytes: some Sequence<UInt8>) -> UInt64 {
            bytes.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
        }
        return likeness(of: id).map { hash($0.utf8) } ?? hash(id)
    }
}
