import HTTPTypes
import Testing

@Suite("Import and export of todos and of records")
struct CollectionImportTests {
    @Test("The first item with an id wins, among new, existing and deleted ones", arguments: CollectionKind.allCases)
    func mixed(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.import([kind.item("k40", "old"), kind.item("k100", "deleted")])
            try await served.send(.delete, kind.path("k100"))
            // The store takes 32 at a time. One id comes twice within these, and another one far apart.
            var items = (0..<200).map { kind.item("k\($0)", "first") }
            items.insert(kind.item("k130", "second"), at: 131)
            items.append(kind.item("k1", "second"))
            #expect(try await served.import(items).object["created"] as? Int == 199)
            let list = try #require(try await served.send(.get, kind.list).json as? [[String: Any]])
            #expect(list.count == 200)
            for item in list {
                #expect(item["todo"] as? String == (item[kind.key] as? String == "k40" ? "old" : "first"))
            }
        }
    }

    @Test(
        "An export has all items in the order of their ids, and imports into another node as it is",
        arguments: CollectionKind.allCases)
    func roundTrip(kind: CollectionKind) async throws {
        var export = ""
        try await ServedCollection.with(kind) { served in
            let ids = try await served.fill(400)
            export = try await served.send(.get, kind.admin("export")).text
            #expect(export.matches(of: /id":"(k[0-9]+)/).map { String($0.1) } == ids)
        }
        try await ServedCollection.with(kind) { served in
            try await served.import(export.split(separator: "\n").map(String.init))
            #expect(try await served.send(.get, kind.admin("export")).text == export)
        }
    }

    @Test("A request with an invalid item names it, and writes nothing", arguments: CollectionKind.allCases)
    func invalid(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            let answer = try await served.import([kind.item("a"), #"{"\#(kind.key)":"b","todo":7}"#])
            #expect(answer.isProblem(422) && answer.errors.first?["location"] as? String == "body.\(kind)[1].todo")
            #expect(try await served.send(.get, kind.list).text == "[]\n")
        }
    }

    @Test("A node asks for large requests also while others write", arguments: CollectionKind.allCases)
    func pace(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            var sizes: [Int?] = []
            for round in 0..<3 {
                if round == 2 { try await served.send(.post, kind.list, kind.item("other")) }
                let answer = try await served.import((0..<1_500).map { kind.item("\(round)-\($0)") })
                sizes.append(answer.object["max_bytes"] as? Int)
            }
            #expect(sizes == [8 << 20, 8 << 20, 8 << 20])
        }
    }
}
