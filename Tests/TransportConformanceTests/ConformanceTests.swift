import Testing
import TransportConformance

private func untimed(_ group: Conformance.Group) -> [ConformanceCase] {
    Conformance.cases(group, over: plugins).filter { !$0.boundsTime }
}

/// Runs the conformance suite for every plugin of this repository.
@Suite("Every plugin keeps its promises")
struct ConformanceTests {
    @Test("Promises about time hold", .serialized, arguments: Conformance.cases(over: plugins).filter(\.boundsTime))
    func measuredPromise(_ promise: ConformanceCase) async throws { try await promise.run() }

    @Suite("Messages", .serialized)
    struct Messages {
        @Test("Promises about messages hold", arguments: untimed(.messages))
        func promise(_ promise: ConformanceCase) async throws { try await promise.run() }
    }

    @Suite("Exchanges", .serialized)
    struct Exchanges {
        @Test("Promises about exchanges hold", arguments: untimed(.exchanges))
        func promise(_ promise: ConformanceCase) async throws { try await promise.run() }
    }

    @Suite("Keys, start and stop", .serialized)
    struct Lifecycle {
        @Test("Promises about keys, start and stop hold", arguments: untimed(.lifecycle))
        func promise(_ promise: ConformanceCase) async throws { try await promise.run() }
    }

    @Suite("Figures", .serialized)
    struct Figures {
        @Test("Promises about figures hold", arguments: untimed(.figures))
        func promise(_ promise: ConformanceCase) async throws { try await promise.run() }
    }

    @Suite("Strangers", .serialized)
    struct Strangers {
        @Test("Promises about strangers hold", arguments: untimed(.strangers))
        func promise(_ promise: ConformanceCase) async throws { try await promise.run() }

        @Test("Different plugins recognise each other", arguments: Conformance.meetings(of: plugins, with: allPlugins))
        func meeting(_ meeting: ConformanceCase) async throws { try await meeting.run() }
    }
}
