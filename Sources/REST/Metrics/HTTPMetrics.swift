internal import ACSOperations
internal import ACSRuntime

/// Counts requests by operation and status. The API's description determines the series, so no client can add one.
final class HTTPMetrics: Sendable {
    /// The series of one operation.
    private final class OfOperation: Sendable {
        let id: String
        let byStatus: [(status: Int, count: AtomicCount)]
        /// The series of an operation appear at its first use: 200 collections would have 45,000.
        let isShown: AtomicFlag = AtomicFlag()
        let other = AtomicCount()
        let duration = Histogram(bounds: HTTPMetrics.bounds)

        init(_ id: String, _ statuses: Set<Int>) {
            self.id = id
            byStatus = statuses.sorted().map { ($0, AtomicCount()) }
        }
    }

    /// In seconds. The shortest are for answers from memory, the longest for a slow disk.
    private static let bounds = [
        0.000_1, 0.000_25, 0.000_5, 0.001, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5,
    ]

    /// By the id of the operation. A class, so that a request does not copy the series.
    private final class Table: Sendable {
        let operations: [String: OfOperation]
        /// The counts of all operations that do not report the state of the node.
        let clientCounts: [AtomicCount]

        init(_ operations: [String: OfOperation] = [:], clientCounts: [AtomicCount] = []) {
            (self.operations, self.clientCounts) = (operations, clientCounts)
        }
    }

    private let table: LockedBox<Table> = LockedBox(Table())
    private let none = OfOperation("none", [400, 401, 403, 404, 405, 421, 431, 503])
    let inFlight = AtomicCount()
    let connections = AtomicCount()
    let acceptPauses = AtomicCount()

    /// Without series before `describe`.
    init() {}

    convenience init(_ api: API, further: [Operation] = [], wantsToken: Bool = false) {
        self.init()
        describe(api, further: further, wantsToken: wantsToken)
    }

    /// Adds the series of an API. Those of earlier ones go on. Calls must not overlap.
    ///
    /// - Parameters:
    ///   - further: operations that the server has besides those of `api`.
    ///   - wantsToken: whether the server asks for a token.
    func describe(_ api: API, further: [Operation], wantsToken: Bool) {
        var (operations, counts) = (table.value.operations, table.value.clientCounts)
        let described: [Operation] = api.endpoints.map(\.operation)
        for (index, operation) in (described + further).enumerated() where operations[operation.id] == nil {
            // Any operation over HTTP/2 can answer 431.
            let statuses = api.statuses(of: operation, wantsToken: wantsToken).union([431])
            let series = OfOperation(operation.id, statuses)
            operations[operation.id] = series
            if index < described.count, !operation.reportsHealth { counts += series.byStatus.map(\.count) }
        }
        table.value = Table(operations, clientCounts: counts)
    }

    private var operations: [String: OfOperation] { table.value.operations }

    /// Answered requests, without those for health and metrics.
    var clientRequestCount: Int { table.value.clientCounts.reduce(0) { $0 + $1.value } }

    func ended(_ request: EndedRequest) {
        inFlight.add(-1)
        guard let status = request.status else { return }
        let operation = operations[request.operationID] ?? none
        (operation.byStatus.first { $0.status == status }?.count ?? operation.other).add()
        operation.duration.record(request.duration)
        if !operation.isShown.isSet { operation.isShown.set(true) }
    }

    /// Samples of requests by operation and status. A status appears with its first count, which `increase()` misses. So the
    /// faults of the server, for which people have alerts, begin at 0.
    var requests: [Sample] {
        inOrder.flatMap { (operation: OfOperation) -> [Sample] in
            var counts: [(String, Int)] = operation.byStatus.filter { $0.status >= 500 || $0.count.value > 0 }.map {
                (String($0.status), $0.count.value)
            }
            if operation.other.value > 0 { counts.append(("other", operation.other.value)) }
            return counts.map { Sample([operation.id, $0], Double($1)) }
        }
    }

    /// Samples of the time that requests took, by operation.
    var durations: [Sample] { inOrder.map { Sample([$0.id], $0.duration) } }

    private var inOrder: [OfOperation] { (operations.values + [none]).filter(\.isShown.isSet).sorted { $0.id < $1.id } }
}
