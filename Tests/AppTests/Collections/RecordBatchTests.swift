import ACSAPIValues
import ACSRuntime
import AutoClusterSyncNode
import HTTPTypes
import Testing

@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import ACSREST

@Suite("The requests of a batch")
struct RecordBatchTests {
    @Test("the caller's teams are read once for each collection, in any order of the requests")
    func teams() throws {
        let cards = "{fields: {board: string}, team: {field: board, claim: groups}, access: {write: [team]}}"
        let yaml = "node: {http: {jwt: {secret_file: secret}}}\ncollections: {a: \(cards), b: \(cards)}"
        let resources = try readSettings(yaml).settings.collections.map {
            ($0.name, RecordResource($0, basePath: "", clock: HeldClock()))
        }
        let reads = AtomicCount()
        var identity = Identity(subject: "ann", roles: [], expiry: nil)
        identity.claim = { _ in
            reads.add(1)
            return ["red"]
        }
        let caller = Caller(
            HTTPRequest(method: .post, scheme: nil, authority: nil, path: "/api/_batch"), from: Client(),
            isAdmin: false, tokens: nil, api: API(title: "", version: "", endpoints: []), identity: .success(identity))
        let requests = "ababab".map { name -> JSONValue in
            ["method": "POST", "url": .string("/api/\(name)"), "body": ["board": "red"]]
        }
        let batch = RecordBatch(
            JSONObject([("requests", .array(requests))]), Dictionary(uniqueKeysWithValues: resources), basePath: "",
            caller: caller)
        #expect(batch.writes.count == 6)
        #expect(reads.value == 2)
    }
}
