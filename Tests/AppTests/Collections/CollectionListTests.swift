import ACSAPIValues
import ACSRuntime
import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing

@testable import ACSOperations
@testable import ACSREST

@Suite("Lists of todos and of records", .serialized)
struct CollectionListTests {
    private let roomBytes = HTTPLimits().maximumUnsentBytes

    @Test("A list has each item once, whole or in pages, and may be empty", arguments: CollectionKind.allCases)
    func pages(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            #expect(try await served.send(.get, kind.list).text == "[]\n")
            // The todos end with a full part.
            let ids = try await served.fill(512)
            let whole = try served.ids(in: await served.send(.get, kind.list))
            #expect(whole.sorted() == ids)
            for limit in [100, 256, 1_000] {
                var (paged, next) = ([String](), Optional("\(kind.list)?limit=\(limit)"))
                while let path = next, paged.count <= ids.count {
                    let answer = try await served.send(.get, path)
                    paged += try served.ids(in: answer)
                    next = answer.headers[.link].map { String($0.dropFirst().prefix { $0 != ">" }) }
                }
                #expect(paged == whole)
            }
        }
    }

    @Test(
        "A list is sent in pieces, and counts for its client meanwhile", arguments: CollectionKind.allCases,
        ["", "?limit=1000"])
    func pieces(kind: CollectionKind, query: String) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.fill(1_000)
            let held = query.isEmpty ? 1..<800_000 : 2_000_000..<2_400_000
            let answer = try await served.open(.get, kind.list + query).read { piece in
                #expect(piece.readableBytes <= Lists.pieceBytes && held.contains(served.unsent.current))
            }
            #expect(try served.ids(in: answer).count == 1_000)
            #expect(served.unsent.current == 0)
        }
    }

    @Test(
        "A client that leaves its lists unread gets no further one, and others do", arguments: CollectionKind.allCases)
    func unread(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.fill(1_000)
            // The lists are asked for at once, so all may pass the check before their reads.
            let responses = try await withThrowingTaskGroup(of: Response.self) { group in
                for _ in 0..<120 { group.addTask { try await served.open(.get, kind.list + "?limit=1000") } }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            #expect(Set(responses.map(\.status.code)) == [200, 503])
            #expect(served.unsent.current <= roomBytes / 8 * 3 + 16 * 2_400_000)
            #expect(try await served.open(.get, kind.list, from: "192.0.2.1").status == .ok)
            withExtendedLifetime(responses) {}
        }
    }

    @Test(
        "A list that has begun goes on where no new one may begin, and ends when the room is full",
        arguments: CollectionKind.allCases)
    func fullMeanwhile(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.fill(600)
            let (first, second) = (try await served.open(.get, kind.list), try await served.open(.get, kind.list))
            served.unsent.share(of: nil).add(roomBytes / 4 * 3)
            let refused = try await served.send(.get, kind.list)
            #expect(refused.isProblem(503) && refused.headers[.retryAfter] != nil)
            #expect(try served.ids(in: await first.read()).count == 600)
            served.unsent.share(of: nil).add(roomBytes / 4)
            await #expect(throws: Problem.unavailable) { try await second.read() }
        }
    }

    @Test("A list ends when its client has gone", arguments: CollectionKind.allCases)
    func goneClient(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.fill(600)
            let gone = try await served.open(.get, kind.list, isThere: { false })
            #expect(gone.status == .serviceUnavailable)
            let pieces = AtomicCount()
            let response = try await served.open(.get, kind.list, isThere: { pieces.value == 0 })
            let count: @Sendable (ByteBuffer) -> Void = { _ in pieces.add(1) }
            await #expect(throws: CancellationError.self) { try await response.read(onPiece: count) }
            #expect(pieces.value == 1)
        }
    }

    @Test(
        "A list leaves out what is deleted ahead of its place, and repeats nothing", arguments: CollectionKind.allCases)
    func writesMeanwhile(kind: CollectionKind) async throws {
        try await ServedCollection.with(kind) { served in
            try await served.fill(600)
            let before = try served.ids(in: await served.send(.get, kind.list))
            let response = try await served.open(.get, kind.list)
            #expect(try await served.send(.delete, kind.path(before[500])).status == 204)
            #expect(try await served.send(kind.update, kind.path(before[0]), #"{"todo":"y"}"#).status == 200)
            #expect(try served.ids(in: await response.read()) == before.filter { $0 != before[500] })
        }
    }
}
