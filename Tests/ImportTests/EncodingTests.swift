import Foundation
import NIOCore
import Testing

@testable import ACSImport

@Suite("Encodings of files")
struct EncodingTests {
    private static let table = "id,a\r\n1,Käse 😀\r\n"

    private static func utf16(_ text: String, isBigEndian: Bool = false) -> [UInt8] {
        text.utf16.flatMap { unit in (isBigEndian ? [8, 0] : [0, 8]).map { UInt8(truncatingIfNeeded: unit >> $0) } }
    }

    private func converted(_ bytes: [UInt8], from name: String, pieceBytes: Int = 4096) throws -> String {
        var file = try ConvertedFile(encoding: try #require(TextEncoding(named: name)))
        let next = source(bytes, pieceBytes: pieceBytes)
        var text: [UInt8] = []
        while let piece = next() { text += try file.text(of: piece) }
        text += try file.text(of: [])
        return String(decoding: text, as: UTF8.self)
    }

    private func fault(_ body: () throws -> Void) -> String {
        do { try body() } catch { return "\(error)" }
        return ""
    }

    @Test("A file gives its text wherever the pieces cut its characters", arguments: [1, 2, 3, 5, 4096])
    func pieces(size: Int) throws {
        let cases: [(String, [UInt8], String)] = [
            ("Windows-1252", "a,".bytes + [0x80, 0xe4, 0x93, 0x9f], "a,€ä“Ÿ"),
            ("windows-1250", "a,".bytes + [0xa3, 0xf3, 0x64, 0x9f], "a,Łódź"),
            ("windows-1258", "a,b".bytes, "a,b"),
            ("shift_jis", "a,".bytes + [0x95, 0x5c, 0x0a], "a,表\n"),
            ("iso-2022-jp", "a,\u{1b}$BI=I=\u{1b}(B\n".bytes, "a,表表\n"),
            ("utf-16", Self.utf16("\u{feff}" + Self.table), Self.table),
            ("utf-16", Self.utf16("\u{feff}" + Self.table, isBigEndian: true), Self.table),
            ("utf-16be", Self.utf16(Self.table, isBigEndian: true), Self.table), ("utf-16", [], ""),
        ]
        for (name, bytes, text) in cases { #expect(try converted(bytes, from: name, pieceBytes: size) == text) }
    }

    @Test("A file that is not in the named encoding is refused with the option")
    func wrongName() {
        let cases: [(String, [UInt8], String)] = [
            ("windows-1252", "a\r\nb\r".bytes + [0x81, 0x0a], "line 3: the text is not windows-1252"),
            ("windows-1252", Self.table.bytes, "the text is UTF-8"),
            ("windows-1252", "\u{feff}id,a\n".bytes, "the text is UTF-8"),
            ("windows-1252", "id,name\n1,José".bytes, "the text is UTF-8"),
            ("windows-1252", "id,a\n1,Köln\n2,Jörg\n3,".bytes + [0xff, 0x0a], "the text is UTF-8"),
            ("latin1", "id,a\n1,".bytes + [0x80, 0x0a], "the text has control characters"),
            ("utf-16", Self.utf16("a\n😀").dropLast(2), "line 2: the text is not utf-16"),
            ("utf-16", Self.utf16("a\nb").dropLast(), "line 2: the text is not utf-16"),
            ("utf-16", "id,a\n1,xy\n".bytes, "line 1: the text is not utf-16"),
            ("utf-16le", Self.utf16("id,a\n1,x\n", isBigEndian: true), "line 1: the text is not utf-16le"),
        ]
        for (name, bytes, start) in cases {
            let message = fault { _ = try converted(bytes, from: name) }
            #expect(message.hasPrefix(start) && message.contains("--encoding"), "\(message)")
        }
    }

    @Test("A file that is not UTF-8 is refused without the option")
    func noName() {
        let wide = [Self.table, "\u{feff}id,a\n1,x\n", "имя\nиван\nмария\n", "\n[{}]"].flatMap {
            [Self.utf16($0), Self.utf16($0, isBigEndian: true)]
        }
        for bytes in wide + ["id,a\n1,K".bytes + [0xf6, 0x0a], #"{"a":"K"#.bytes + [0xf6] + #""}"#.bytes] {
            let message = fault {
                var reader = try RecordReader(names: FieldNames(), source: source(bytes))
                while try reader.next() != nil {}
            }
            #expect(message.contains("--encoding"), "\(bytes): \(message)")
        }
    }

    @Test(
        "A name that is unknown, or that would drop characters, is refused",
        arguments: ["", "-", "!", "klingon", "utf-16//IGNORE", "ascii//TRANSLIT", "latin1,IGNORE", "latin1 $(x)"])
    func names(name: String) {
        #expect(TextEncoding(named: name) == nil)
    }

    @Test("Each copy of a converted file has the whole text")
    func copies() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        defer { unlink(path.path) }
        let text = String(repeating: "1,表表表表表表😀\n", count: 20_000)
        try Data(Self.utf16("\u{feff}" + text, isBigEndian: true)).write(to: path)
        let file = try InputFile(path.path, encoding: try #require(TextEncoding(named: "utf-16")))
        for input in [file.copy(), file] {
            var bytes: [UInt8] = []
            while let piece = try input.nextPiece() { bytes += piece.readableBytesView }
            #expect(bytes == text.bytes)
        }
    }
}
