import Foundation
import Testing

@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

@Suite("Documents of the metrics")
struct MetricsDocumentsTests {
    @Test("docs/metrics.md names declared metrics only")
    func manual() throws {
        let page = try String(
            contentsOf: GeneratedDocument.root.appendingPathComponent("docs/metrics.md"), encoding: .utf8)
        #expect(Self.checkDeclared([page]).count > 10)
    }

    @Test("deploy/grafana.json is a dashboard whose every query is about declared metrics and their labels")
    func dashboard() throws {
        let data = Data(
            try String(
                contentsOf: GeneratedDocument.root.appendingPathComponent("deploy/grafana.json"), encoding: .utf8
            ).utf8)
        let root = try #require(try JSONSerialization.jsonObject(with: data) as? [String: Any])
        #expect(root["schemaVersion"] as? Int ?? 0 >= 38 && root["title"] as? String == "auto-cluster-sync")
        let variables = (root["templating"] as? [String: Any])?["list"] as? [[String: Any]] ?? []
        #expect(variables.compactMap { $0["name"] as? String } == ["datasource", "instance"])
        let panels = root["panels"] as? [[String: Any]] ?? []
        #expect(Set(panels.compactMap { $0["id"] as? Int }).count == panels.count)
        let expressions = Self.strings("expr", in: root) + Self.strings("query", in: root)
        #expect(expressions.count > 30)
        #expect(Self.checkDeclared(expressions).count > 40)
        // Other programs have metrics of these names too, and a value for "All" would select their instances.
        #expect(variables.allSatisfy { $0["allValue"] == nil })
        for expression in expressions where expression.contains(/\b(?:http|process)_/) {
            #expect(expression.contains("and on (job, instance) acs_build_info"), "\(expression)")
        }
        for panel in panels where panel["type"] as? String != "row" {
            #expect((panel["datasource"] as? [String: Any])?["uid"] as? String == "${datasource}")
            #expect((panel["targets"] as? [Any])?.isEmpty == false)
        }
    }

    @Test("deploy/alerts.yml asks for declared metrics and their labels only")
    func alerts() throws {
        let rules = try String(
            contentsOf: GeneratedDocument.root.appendingPathComponent("deploy/alerts.yml"), encoding: .utf8)
        #expect(Self.checkDeclared([rules]).count > 10)
    }

    /// Checks the metrics and labels of queries against the table, and returns the families that they use.
    private static func checkDeclared(_ expressions: [String]) -> Set<String> {
        var used: Set<String> = []
        for expression in expressions {
            let (names, labels) = Self.words(of: expression)
            for name in names {
                let family =
                    NodeMetrics.all.first { $0.name == name }
                    ?? NodeMetrics.all.first { family in
                        family.kind == .histogram
                            && ["_bucket", "_sum", "_count"].contains { family.name + $0 == name }
                    }
                #expect(family != nil, "\(name) is not declared: \(expression)")
                if let family { used.insert(family.name) }
            }
            for label in labels {
                #expect(NodeMetrics.all.contains { $0.labels.contains(label) }, "\(label): \(expression)")
            }
        }
        return used
    }

    /// All texts under that key, however deep.
    private static func strings(_ key: String, in value: Any) -> [String] {
        if let list = value as? [Any] { return list.flatMap { strings(key, in: $0) } }
        guard let object = value as? [String: Any] else { return [] }
        return object.sorted { $0.key < $1.key }.flatMap { name, value in
            if name == key, let text = value as? String { return [text] }
            return strings(key, in: value)
        }
    }

    /// Names of metrics in a query, and of labels, but for those that Prometheus adds.
    private static func words(of expression: String) -> (names: [String], labels: [String]) {
        let names = expression.matches(of: /\b(?:acs|http|process|prometheus)_[a-z_]+/).map { String($0.output) }
        var labels = expression.matches(of: /([a-z_]+)\s*(?:=~|!~|!=|=)\s*"/).map { String($0.output.1) }
        for group in expression.matches(of: /\bby\s*\(([^)]*)\)/) {
            labels += group.output.1.split { $0 == "," || $0 == " " }.map(String.init)
        }
        return (names, labels.filter { !["instance", "job", "le"].contains($0) })
    }
}
