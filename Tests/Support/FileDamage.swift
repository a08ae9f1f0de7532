import Foundation
import Testing

/// Changes bytes of a file in place, as a bad disk does.
package struct FileDamage {
    private static let pageBytes = 4_096

    private let path: String
    private let offset: Int
    private let before: Data

    /// Flips one bit of the last byte of `text`.
    @discardableResult
    package static func flip(_ text: String, in path: String) throws -> Self {
        try Self(path, text) {
            ($0.upperBound - 1)..<$0.upperBound
        } change: {
            $0 ^ 1
        }
    }

    /// Overwrites the page of a database that holds `text`.
    @discardableResult
    package static func destroyPage(with text: String, in path: String) throws -> Self {
        try Self(path, text) {
            let start = $0.lowerBound / pageBytes * pageBytes
            return start..<(start + pageBytes)
        } change: { _ in
            0xff
        }
    }

    /// Puts the old bytes back.
    package func undo() throws { try write(before) }

    private init(_ path: String, _ text: String, place: (Range<Int>) -> Range<Int>, change: (UInt8) -> UInt8) throws {
        let bytes = try #require(FileManager.default.contents(atPath: path))
        let range = place(try #require(bytes.range(of: Data(text.utf8))))
        (self.path, offset, before) = (path, range.lowerBound, bytes[range])
        try write(Data(before.map(change)))
    }

    private func write(_ bytes: Data) throws {
        let file = try #require(FileHandle(forUpdatingAtPath: path))
        try file.seek(toOffset: UInt64(offset))
        try file.write(contentsOf: bytes)
        try file.close()
    }
}
