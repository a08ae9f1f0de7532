internal import ACSNodeConfiguration
internal import ACSRuntime

extension TextEncoding {
    /// `init(of:otherwise:)` looks at this many bytes.
    static let headBytes = 512

    /// The encoding that the first bytes of a file show. Throws for a file that is no text.
    init(of head: ArraySlice<UInt8>, otherwise: Self) throws(RecordFault) {
        if let kind = Self.otherFiles.first(where: { head.starts(with: $0.magic) }) {
            throw RecordFault("the input is \(kind.description)")
        }
        if let marked = Self.marked(in: head) {
            self = marked
            return
        }
        // Names and separators are ASCII, so the wide encodings have zeros at regular places.
        var zeros = [0, 0, 0, 0]
        for (index, byte) in head.enumerated() where byte == 0 { zeros[index % 4] += 1 }
        let most = zeros.max() ?? 0
        switch zeros.map({ $0 > min(3, head.count / 16) && $0 * 3 > most }) {
        case [false, true, false, true]: self = .utf16(isBigEndian: false)
        case [true, false, true, false]: self = .utf16(isBigEndian: true)
        case [false, true, true, true]: self = .utf32(isBigEndian: false)
        case [true, true, true, false]: self = .utf32(isBigEndian: true)
        case _ where zeros.reduce(0, +) * 4 > head.count: throw RecordFault("the input is binary data, not CSV or JSON")
        default: self = otherwise
        }
    }

    /// The cause for a message about bytes that are no text in this encoding.
    var fault: String {
        switch self {
        case .utf8:
            "the text is not UTF-8. Save the file as UTF-8 (in Excel: CSV UTF-8), or use --encoding windows-1252 "
                + "if it comes from a Western European or American Windows"
        case .utf16: "the text is not valid UTF-16; the file is damaged or cut off"
        case .utf32: "the text is not valid UTF-32; the file is damaged or cut off"
        case .windows1252:
            "the text is not Windows-1252. It may be UTF-8, which needs no --encoding. If the file mixes both, correct this line"
        }
    }

    private static let otherFiles: [(magic: [UInt8], description: String)] = [
        ([0x50, 0x4b, 3, 4], "a zip archive, or a spreadsheet such as .xlsx or .ods. Unpack it, or save it as CSV"),
        ([0xd0, 0xcf, 0x11, 0xe0], "an Excel workbook (.xls) or another Office file. Save it as CSV"),
        ([0x1f, 0x8b], "compressed with gzip. Pipe it through zcat"),
        ([0x28, 0xb5, 0x2f, 0xfd], "compressed with zstd. Pipe it through zstdcat"),
        ([0xfd, 0x37, 0x7a, 0x58, 0x5a], "compressed with xz. Pipe it through xzcat"),
        (Array("BZh9".utf8), "compressed with bzip2. Pipe it through bzcat"),
        (
            Array("SQLite format 3\0".utf8),
            "an SQLite database. Name its file in the command. For a node's file or a backup, use 'export --from FILE', with --collection for records"
        ),
        (Array("PAR1\u{15}".utf8), "a Parquet file. Convert it to CSV or JSON"),
        (Array("%PDF-".utf8), "a PDF document, not CSV or JSON"),
    ]
}
