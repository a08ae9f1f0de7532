import ACSREST
import Dispatch
import Testing

@Suite("The text that Prometheus reads")
struct TextFormatTests {
    private func text(_ metrics: [Metric<Int>], _ figures: Int = 0) -> String {
        String(decoding: TextFormat.text(metrics, figures), as: UTF8.self)
    }

    @Test("Counters, gauges and histograms have the lines that the format wants, in the order of the table")
    func lines() {
        let waits = Histogram(bounds: [0.005, 0.1, 1])
        for seconds in [0.005, 0.005_1, 0.05, 2] { waits.record(seconds) }
        let rows = Histogram(bounds: [1, 8])
        rows.record(8)
        rows.record(0.5)
        let metrics: [Metric<Int>] = [
            .counters("jobs_total", by: "kind", "Jobs done.") { [("a", 0), ("b", $0)] },
            .gauge("heat", "Now.") { -$0 },
            .metric("wait_seconds", .histogram, "Waits.") { _ in [Sample([], waits)] },
            .metric("rows", .histogram, by: ["table"], "Rows.") { _ in [Sample(["t"], rows)] },
            .metric("ratio", .gauge, by: ["x", "y"], "Ratios.") { _ in
                [Sample(["1", "2"], 0.5), Sample(["3", "4"], .infinity), Sample(["5", "6"], .nan)]
            },
        ]
        #expect(
            text(metrics, 3) == """
                # HELP jobs_total Jobs done.
                # TYPE jobs_total counter
                jobs_total{kind="a"} 0
                jobs_total{kind="b"} 3
                # HELP heat Now.
                # TYPE heat gauge
                heat -3
                # HELP wait_seconds Waits.
                # TYPE wait_seconds histogram
                wait_seconds_bucket{le="0.005"} 1
                wait_seconds_bucket{le="0.1"} 3
                wait_seconds_bucket{le="1"} 3
                wait_seconds_bucket{le="+Inf"} 4
                wait_seconds_sum 2.0601
                wait_seconds_count 4
                # HELP rows Rows.
                # TYPE rows histogram
                rows_bucket{table="t",le="1"} 1
                rows_bucket{table="t",le="8"} 2
                rows_bucket{table="t",le="+Inf"} 2
                rows_sum{table="t"} 8.5
                rows_count{table="t"} 2
                # HELP ratio Ratios.
                # TYPE ratio gauge
                ratio{x="1",y="2"} 0.5
                ratio{x="3",y="4"} +Inf
                ratio{x="5",y="6"} NaN

                """)
    }

    @Test("Texts are escaped, so that no value ends its line or its quotes")
    func escapes() {
        let text = text([.gauges("a", by: "b", "One\\two\n\"three\".") { _ in [("x\"\\\ny", 1)] }])
        #expect(text == "# HELP a One\\\\two\\n\"three\".\n# TYPE a gauge\na{b=\"x\\\"\\\\\\ny\"} 1\n")
    }

    @Test("A histogram ignores values that it cannot sum up")
    func unusable() {
        let histogram = Histogram(bounds: [1])
        for value in [-1, -.infinity, .infinity, .nan, 1e300] { histogram.record(value) }
        histogram.record(.seconds(-1))
        let text = text([.metric("a", .histogram, "A.") { _ in [Sample([], histogram)] }])
        #expect(text.hasSuffix("a_sum 0\na_count 0\n"))
    }

    @Test("A histogram loses nothing when many threads record at once, and its buckets always agree with its count")
    func threads() {
        let histogram = Histogram(bounds: [1])
        let metrics: [Metric<Int>] = [.metric("a", .histogram, "A.") { _ in [Sample([], histogram)] }]
        DispatchQueue.concurrentPerform(iterations: 8) { thread in
            for round in 0..<10_000 {
                histogram.record(0.5)
                guard thread == 0, round % 1_000 == 0 else { continue }
                let lines = text(metrics).split(separator: "\n").map { $0.split(separator: " ") }
                #expect(lines.first { $0[0] == "a_bucket{le=\"+Inf\"}" }?[1] == lines.last?[1])
            }
        }
        #expect(text(metrics).hasSuffix("a_sum 40000\na_count 80000\n"))
    }
}
