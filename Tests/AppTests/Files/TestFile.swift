import ACSReplicatedData
import ACSStore
import ArgumentParser
import NIOCore
import Testing

@testable import ACSAPIValues
@testable import ACSImport
@testable import ACSNodeConfiguration
@testable import AutoClusterSync

/// What `declare` and then `import` make of a source, without a node.
struct TestFile {
    /// Each as `name: type`.
    let fields: [String]
    let yaml: String
    /// Those of `declare`, and those of `import`.
    let notes: (declare: String, import: String)
    /// With new ids.
    private(set) var objects: [JSONObject] = []

    /// `options`: as on the command line. `sample`: the file that `declare` gets, if it is another one.
    init(_ text: String, _ options: String = "", named name: String = "", declaredBy sample: String? = nil) throws {
        var reading: FileReading = try ReadingOptions.parse(options.split(separator: " ").map(String.init)).reading
        reading.dialect.fileExtension = name
        let source: RecordSource = Self.source(text, reading)
        try self.init(source, declaredBy: sample.map { Self.source($0, FileReading()) })
    }

    init(_ source: RecordSource, declaredBy sample: RecordSource? = nil) throws {
        let proposal: ProposedDeclaration = try ProposedDeclaration(sample ?? source)
        yaml = "collections:\n" + proposal.yaml()
        let collections: [CollectionDeclaration] = try readSettings(yaml).settings.collections
        let declaration: CollectionDeclaration = try #require(collections.first)
        fields = declaration.fields.map { "\($0.name): \($0.type)" }
        var file: CollectionFile = try CollectionFile(source, into: declaration)
        var objects: [JSONObject] = []
        while case .object(let object)? = try file.next()?.json {
            objects.append(JSONObject(object.pairs.filter { $0.name != "_stored" }.map { ($0.name, $0.value) }))
        }
        notes = (proposal.notes.joined(separator: "\n"), file.notes.joined(separator: "\n"))
        self.objects = objects
    }

    /// Each record as `name=JSON name=JSON`, without a new id.
    var records: [String] {
        objects.map { object in
            object.pairs.filter { $0.name != "id" || object.string("id")?.count != 36 }.map { name, value in
                var text: ByteBuffer = ByteBuffer()
                text.writeJSON(value)
                return "\(name)=\(String(buffer: text).replacing("\"", with: "'"))"
            }.joined(separator: " ")
        }
    }

    /// The description of the fault; empty if there is none.
    static func fault(_ text: String, _ options: String = "", named name: String = "", declaredBy sample: String? = nil)
        -> String
    {
        do { _ = try Self(text, options, named: name, declaredBy: sample) } catch { return "\(error)" }
        return ""
    }

    private static func source(_ text: String, _ reading: FileReading) -> RecordSource {
        RecordSource(collection: "things", reading: reading) { names, _ in
            var bytes: [UInt8]? = Array(text.utf8)
            return try RecordReader(names: names, maxBytes: RecordSource.maxRecordBytes, dialect: reading.dialect) {
                bytes.take()
            }
        }
    }
}
