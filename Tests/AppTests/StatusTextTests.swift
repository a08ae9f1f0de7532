import ACSOperations
import Testing
import Transport

@testable import ACSAPIValues
@testable import ACSREST
@testable import AutoClusterSync

@Suite("The status for people")
struct StatusTextTests {
    @Test("The table shows each member, a differing fingerprint with its time, and all warnings")
    func table() {
        let time: JSONValue = "2026-01-02T03:04:05.678Z"
        let own: JSONValue = [["kind": "lag", "message": "Changes of b are missing."]]
        let members: JSONValue = [
            ["name": "c\u{1b}", "addr": "c:1", "status": "failed"],
            ["name": "a", "addr": "a:1", "status": "alive", "lag": 0, "fingerprint": "1111111122", "warnings": own],
            [
                "name": "b", "addr": "b:1", "status": "alive", "rtt": .number("0.0004"), "lag": 12, "clock_offset": -2,
                "fingerprint": "1111111133", "differs_since": time, "version": "0.8.0",
                "warnings": [["kind": "later", "message": "The node b is \u{1b}odd."]],
            ],
        ]
        let fields: [(String, JSONValue)] = [
            ("node_name", "a"), ("transport", "udp"), ("todo_count", 1), ("fingerprint", "1111111122"),
            ("record_count", 2), ("warnings", own),
            ("members", members),
            ("collection", ["roster": ["a", "b", "d"]]),
        ]
        let info = JSONObject(fields)
        let expected = """
            a over udp: ready, not synced, 12.0s behind, 2 records, 1 todo

            MEMBER  ADDRESS  STATE   LINK  RTT    LAG    CLOCK  FINGERPRINT                                  VERSION
            a       a:1      alive   -     -      0.0ms  -      11111111 this node                           -
            b       b:1      alive   -     0.4ms  12.0s  -2.0s  11111111 differs since 2026-01-02T03:04:05Z  0.8.0
            c\u{fffd}      c:1      failed  -     -      -      -      -                                            -
            d       -        down    -     -      -      -      -                                            -

            Warnings:
              Changes of b are missing.
              The node b is \u{fffd}odd.
            The warnings of c\u{fffd}, d are unknown. Only nodes in reach tell theirs.
            """
        #expect(StatusText(info: info, terminal: Terminal()).lines.joined(separator: "\n") == expected)
    }

    @Test("The age of the last good backup is shown")
    func backups() {
        func lines(_ backup: JSONValue) -> [String] {
            StatusText(info: JSONObject([("backup", backup)]), terminal: Terminal()).lines
        }
        let held: [String] = lines(["file": "b/a.db", "age": 7_300, "fault": "the disk is full"])
        #expect(held.contains("Last good backup: 2 hours ago, b/a.db"))
        #expect(lines(["file": "a.db", "age": 119]).contains("Last good backup: 119 seconds ago, a.db"))
        #expect(lines(.object(JSONObject())).contains("No good backup yet."))
    }

    @Test("Collections are shown with their sizes")
    func collections() {
        let history: JSONValue = ["reach": 600, "declared": 604_800, "bytes": 1_048_576, "cut_short": true]
        let orders: JSONValue = [
            "name": "orders", "records": 12, "bytes": 1_536, "crowded_records": 2, "most_entries": 3_000, "age": 0,
            "history": history,
        ]
        let fields: [(String, JSONValue)] = [
            ("collections", .array([orders, ["name": "logs"]])), ("warnings", .array([])),
        ]
        let expected = """
            COLLECTION  RECORDS  SIZE    MEASURED  HISTORY
            orders      12       1.5KiB  now       10 minutes of 7 days, 1.0MiB
            logs        -        -       not yet   -

            No warnings.
            """
        let lines = StatusText(info: JSONObject(fields), terminal: Terminal()).lines
        #expect(lines.suffix(5).joined(separator: "\n") == expected)
    }

    @Test("Rates follow the time that has really passed, and the history has a bound")
    func rates() {
        var history = RateHistory()
        for step in 1...100 { history.note(.init(requests: step * 25), at: .zero + .seconds(step * 10)) }
        let rates = JSONObject([("rates", history.json)]).object("rates")
        #expect(rates["requests"] == .array(Array(repeating: .number("2.5"), count: 60)))
    }
}
