import HTTPTypes
import Testing

@Suite("Conditions on todos and on records")
struct CollectionConditionTests {
    @Test("A write goes through only while its tag is the present one", arguments: CollectionKind.allCases)
    func ifMatch(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            let first = try #require(try await served.send(.post, kind.list, kind.item("a")).headers[.eTag])
            let changed = try await served.send(
                kind.update, kind.path("a"), #"{"todo":"y"}"#, headers: [.ifMatch: first])
            let second = try #require(changed.headers[.eTag])
            #expect(changed.status == 200 && second != first)
            for headers in [[.ifMatch: first], [.ifMatch: "W/" + second], [.ifNoneMatch: second], [.ifNoneMatch: "*"]]
                as [HTTPFields]
            {
                #expect(
                    try await served.send(kind.update, kind.path("a"), #"{"todo":"z"}"#, headers: headers).isProblem(
                        412))
                #expect(try await served.send(.delete, kind.path("a"), headers: headers).isProblem(412))
            }
            #expect(try await served.send(.get, kind.path("a")).object["todo"] as? String == "y")
            #expect(
                try await served.send(.delete, kind.path("a"), headers: [.ifMatch: "\(first), \(second)"]).status == 204
            )
            #expect(try await served.send(.delete, kind.path("a"), headers: [.ifMatch: second]).isProblem(404))
        }
    }

    @Test("Only one of many writes with one tag succeeds", arguments: CollectionKind.allCases)
    func race(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            let tag = try #require(try await served.send(.post, kind.list, kind.item("a")).headers[.eTag])
            let statuses = try await withThrowingTaskGroup(of: Int.self) { group in
                for number in 0..<20 {
                    group.addTask {
                        try await served.send(
                            kind.update, kind.path("a"), #"{"todo":"\#(number)"}"#, headers: [.ifMatch: tag]
                        ).status
                    }
                }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            #expect(statuses.sorted() == [200] + Array(repeating: 412, count: 19))
        }
    }

    @Test("An item and a list answer 304 until they change", arguments: CollectionKind.allCases)
    func notModified(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.send(.post, kind.list, kind.item("a"))
            for (index, path) in [kind.list, kind.path("a")].enumerated() {
                let tag = try #require(try await served.send(.get, path).headers[.eTag])
                #expect(try await served.send(.get, path, headers: [.ifNoneMatch: tag]).status == 304)
                try await served.send(kind.update, kind.path("a"), #"{"todo":"text \#(index)"}"#)
                #expect(try await served.send(.get, path, headers: [.ifNoneMatch: tag]).text.contains("text \(index)"))
            }
        }
    }

    @Test("Another id in the body is a 422, whatever the tag is", arguments: CollectionKind.allCases)
    func otherID(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.send(.post, kind.list, kind.item("\u{e9}"))
            for headers in [[:], [.ifMatch: "\"other\""]] as [HTTPFields] {
                let answer = try await served.send(
                    kind.update, kind.path("%C3%A9"), kind.item("e\u{301}", "y"), headers: headers)
                #expect(
                    answer.isProblem(422) && answer.errors.map { $0["location"] as? String } == ["body.\(kind.key)"])
            }
            #expect(try await served.send(kind.update, kind.path("%C3%A9"), kind.item("\u{e9}", "y")).status == 200)
        }
    }
}
