import ACSOperations
import Testing
import Transport

@testable import ACSAPIValues
@testable import ACSREST
@testable import AutoClusterSync

@Suite("The status for people")
struct StatusTextTests {
    @Test("The table shows each member, a differing fingerprint with its time, and what waits")
    func table() {
        let time: JSONValue = "2026-01-02T03:04:05.678Z"
        let members: JSONValue = [
            ["name": "c\u{1b}", "addr": "c:1", "status": "failed"],
            ["name": "a", "addr": "a:1", "status": "alive", "lag": 0, "fingerprint": "1111111122"],
            [
                "name": "b", "addr": "b:1", "status": "alive", "rtt": .number("0.0004"), "lag": 12, "clock_offset": -2,
                "fingerprint": "1111111133", "differs_since": time, "obstacle": "the peer refuses",
            ],
        ]
        let fields: [(String, JSONValue)] = [
            ("node_name", "a"), ("transport", "udp"), ("todo_count", 1), ("fingerprint", "1111111122"),
            ("record_count", 2), ("held_back", 2),
            ("members", members),
            (
                "collection",
                [
                    "tombstones": 1, "rescued": 0, "roster": ["a", "b", "d"],
                    "held_up_by": [["name": "c", "cause": "down", "since": time]],
                ]
            ),
        ]
        let info = JSONObject(fields)
        let expected = """
            a over udp: ready, not synced, 12.0s behind, 2 records, 1 todo

            MEMBER  ADDRESS  STATE   LINK  RTT    LAG    CLOCK  FINGERPRINT
            a       a:1      alive   -     -      0.0ms  -      11111111 this node
            b       b:1      alive   -     0.4ms  12.0s  -2.0s  11111111 differs since 2026-01-02T03:04:05Z
            c\u{fffd}      c:1      failed  -     -      -      -      -
            d       -        down    -     -      -      -      -

            Waiting:
              changes of b, for 12.0s: the peer refuses
              2 held-back rows, for a repair: another program has made the data invalid
              1 tombstone, for the next garbage collection
              the garbage collection of tombstones, for c: down since 2026-01-02T03:04:05Z
              freeing the disk space of deleted and expired records, until all members run at the same time
            """
        #expect(StatusText(info: info, terminal: Terminal()).lines.joined(separator: "\n") == expected)
    }

    @Test("Nodes with other declarations are named, and values of another type are counted")
    func declarations() {
        let members: JSONValue = [
            ["name": "a", "fingerprint": "1", "declaration": "x"],
            ["name": "b", "fingerprint": "1", "declaration": "x"],
            ["name": "c", "fingerprint": "1", "declaration": "y"], ["name": "d", "fingerprint": "1"], ["name": "agent"],
        ]
        let fields: [(String, JSONValue)] = [
            ("node_name", "a"), ("record_count", 5), ("mistyped", ["products": 2]), ("members", members),
        ]
        let lines = StatusText(info: JSONObject(fields), terminal: Terminal()).lines
        #expect(lines[0].hasSuffix("5 records") && lines.contains("Other declarations of collections: c, d"))
        #expect(lines.contains("products: 2 values of another type, shown as null"))
    }

    @Test("The age of the last good backup is shown, and what holds up the next")
    func backups() {
        func lines(_ backup: JSONValue) -> [String] {
            StatusText(info: JSONObject([("backup", backup)]), terminal: Terminal()).lines
        }
        let held: [String] = lines(["file": "b/a.db", "age": 7_300, "fault": "the disk is full"])
        #expect(held.contains("Last good backup: 2 hours ago, b/a.db"))
        #expect(held.contains("Backups are held up: the disk is full"))
        #expect(lines(["file": "a.db", "age": 119]).contains("Last good backup: 119 seconds ago, a.db"))
        #expect(lines(.object(JSONObject())).contains("No good backup yet."))
    }

    @Test("Collections are shown with their sizes and their nearest limits")
    func collections() {
        let history: JSONValue = ["reach": 600, "declared": 604_800, "bytes": 1_048_576, "cut_short": true]
        let orders: JSONValue = [
            "name": "orders", "records": 12, "bytes": 1_536, "crowded_records": 2, "most_entries": 3_000, "age": 0,
            "history": history,
        ]
        let fields: [(String, JSONValue)] = [
            ("collections", .array([orders, ["name": "logs"]])), ("waiting_edits", 7),
        ]
        let expected = """
            COLLECTION  RECORDS  SIZE    MEASURED  HISTORY
            orders      12       1.5KiB  now       10 minutes of 7 days, 1.0MiB
            logs        -        -       not yet   -

            orders: an undo reaches back only 10 minutes; raise history_size
            orders: 2 records with up to 3000 of 4096 entries; old ones go once a node has met all replicas

            Waiting:
              about 7 writes by SQL, to be taken over and replicated
            """
        let lines = StatusText(info: JSONObject(fields), terminal: Terminal()).lines
        #expect(lines.suffix(9).joined(separator: "\n") == expected)
    }

    @Test("Rates follow the time that has really passed, and the history has a bound")
    func rates() {
        var history = RateHistory()
        for step in 1...100 { history.note(.init(requests: step * 25), at: .zero + .seconds(step * 10)) }
        let rates = JSONObject([("rates", history.json)]).object("rates")
        #expect(rates["requests"] == .array(Array(repeating: .number("2.5"), count: 60)))
    }
}
