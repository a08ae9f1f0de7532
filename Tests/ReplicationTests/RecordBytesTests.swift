@testable import ACSReplicatedData
import Testing

@Suite struct RecordBytesTests {
    @Test("A key splits at its first slash, and its id is counted in scalars")
    func keyParts() {
        let key: RowKey? = RowKey(collection: "a", id: "b/c")
        #expect(key?.collection == "a" && key?.id == "b/c")
        #expect(RowKey(collection: "a/b", id: "c") == nil)
        #expect(RowKey(collection: "a", id: "") == nil)
        #expect(RowKey(collection: "a", id: String(repeating: "\u{e9}", count: 200)) != nil)
        #expect(RowKey(collection: "a", id: String(repeating: "e", count: 201)) == nil)
        #expect(!RowKey(.record, "a").isRecordKey)
    }

    @Test("Only valid UTF-8 of a string or of JSON is a text")
    func texts() {
        #expect(FieldValue(.string("")).isText && FieldValue(.json("[]")).isText)
        #expect(!FieldValue(.integer(65)).isText)
        #expect(!FieldValue(tag: FieldType.string.rawValue, bytes: [0xff]).isText)
    }

    @Test("The entries of a field are found among those of similar names, each once")
    func entries() {
        let all: [UserRecord.Field] = ["a", "a+1", "a+1", "a+2", "a-1", "ab+1"].map { (name: String) in
            UserRecord.Field(name: ArraySlice(name.utf8), value: .null, stamp: .least)
        }
        let name: ArraySlice<UInt8> = ArraySlice("a".utf8)
        #expect(all.shown(.share, of: name) == all[2...3])
        #expect(all.shown(.offset, of: name) == all[4...4])
        #expect(all.shown(.element, of: name).isEmpty)
    }
}
