package import ACSAPIValues
internal import ACSReplicatedData
internal import Transport

/// When each node has last added to a counter of a record. An export has that beside the totals, so an import can tell
/// whether they include increments that its node lacks.
package struct LastIncrements: Sendable {
    /// The name of the property within `_stored`.
    static let member: String = "increments"

    private var times: [NodeID: HybridTime] = [:]

    init(of record: UserRecord) {
        times = Dictionary(record.shareStamps.map { ($0.origin, $0.time) }, uniquingKeysWith: max)
    }

    /// Those that a line of an export names. Any other row has none.
    package init(line: JSONObject) {
        for (name, value) in line.object(ExportedRecord.member).object(Self.member).pairs {
            guard case .string(let text) = value, let node = NodeID(name) else { continue }
            times[node] = UInt64(text, radix: 16).map(HybridTime.init(rawValue:))
        }
    }

    /// Hybrid times by node id, both in hexadecimal.
    var json: JSONObject {
        JSONObject(
            times.sorted { $0.key < $1.key }.map { ("\($0.key)", .string(String($0.value.rawValue, radix: 16))) })
    }

    /// Whether an evicted node has increments that the record lacks. Those of a life that has ended never count.
    func includeEvicted(of roster: Roster, beyond record: UserRecord?) -> Bool {
        let known: [NodeID: HybridTime] = record.map { LastIncrements(of: $0).times } ?? [:]
        return times.contains { node, time in
            roster.isEvicted(node) && time > (known[node] ?? record?.since.time ?? .zero)
        }
    }
}
