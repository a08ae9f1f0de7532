import AutoClusterSyncNode
import Testing

@Suite("Conditions on a reference", .timeLimit(.minutes(5)))
struct ReferenceConditionTests {
    private struct Patient: Codable {
        var id: String?
        var card: String
    }

    private struct Visit: Codable, Equatable {
        var id: String
        var patient: String
    }

    private struct Total: Decodable {
        let count: Int
    }

    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test("Each kind of read finds the id and the key of the named record", arguments: [false, true])
    func bothSpellings(byID: Bool) async throws {
        let node = try nodes.alone([
            "patients": Node.Declaration(fields: ["card": .string]).keyed(by: ["card"]),
            "visits": Node.Declaration(fields: ["patient": .string.referencing("patients")]),
        ])
        let patients = try node.collection("patients", of: Patient.self)
        let visits = try node.collection("visits", of: Visit.self)
        try await node.run {
            let id = try #require(try await patients.create(Patient(card: "K-1")).id)
            let both = [Visit(id: "a", patient: "K-1"), Visit(id: "b", patient: id)]
            let named = [Node.Condition.equal("patient", byID ? id : "K-1")]
            var changes = visits.changes(where: named).makeAsyncIterator()
            for visit in [Visit(id: "0", patient: "K-2")] + both { _ = try await visits.create(visit) }

            #expect(try await visits.page(where: named).records == both)
            #expect(try await visits.count(where: named) == 2)
            #expect(try await visits.count(where: [.notEqual("patient", id)]) == 1)
            #expect(try await visits.totals(["count"], where: named, as: Total.self).map(\.count) == [2])
            var listed: [Visit] = []
            for try await visit in visits.records(where: named) { listed.append(visit) }
            try #require(listed == both)
            for visit in both { #expect(try await changes.next() == .created(visit)) }

            let many = (0..<2_500).map { "other-\($0)" } + [id]
            #expect(try await visits.count(where: [.oneOf("patient", many)]) == 2)
        }
    }
}
