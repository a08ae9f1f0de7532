internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSREST
internal import ArgumentParser
internal import NIOCore

/// The option of the commands that read a file of records.
struct EncodingOption: ParsableArguments {
    @Option(
        name: CommandLineNames.both("encoding"),
        help: ArgumentHelp("utf-8 (the default) or windows-1252. UTF-16 is recognized without it.", valueName: "name"),
        transform: Self.encoding(named:))
    var encoding: TextEncoding?

    /// A reader for the records of a collection.
    func reader(of input: InputFile, names: FieldNames) throws -> RecordReader {
        try RecordReader(names: names, encoding: encoding ?? .utf8, maxBytes: Operation.maximumRecordBytes) {
            try input.nextPiece().map { Array($0.readableBytesView) }
        }
    }

    private static func encoding(named name: String) throws -> TextEncoding {
        switch FieldNames.key(name) {
        case "utf8": return .utf8
        case "windows1252", "cp1252", "latin1", "iso88591": return .windows1252
        default:
            throw ValidationError(
                "expected utf-8 or windows-1252. UTF-16 needs no option; convert others with 'iconv -f NAME -t utf-8'")
        }
    }
}
