internal import ACSNodeConfiguration

/// Tells what a file is that the readers of text cannot read.
enum BinaryFile {
    /// `refuse` looks at this many bytes.
    static let headBytes: Int = 512

    /// Throws if the first bytes of a file show that it is no text in UTF-8.
    static func refuse(_ head: ArraySlice<UInt8>) throws(RecordFault) {
        if let kind = otherFiles.first(where: { head.starts(with: $0.magic) }) {
            throw RecordFault("the input is \(kind.description)")
        }
        // UTF-16 can pass for UTF-8, but has a zero beside each separator and line end.
        let firstLine: ArraySlice<UInt8> = head.prefix(head.prefix { !$0.isLineBreak }.count + 2)
        guard firstLine.contains(0) || head.count(where: { $0 == 0 }) * 4 > head.count else { return }
        throw RecordFault(
            "the input is binary data, or text in another encoding. For Excel's Unicode Text, use --encoding utf-16")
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
