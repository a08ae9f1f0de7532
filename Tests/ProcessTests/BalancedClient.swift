import ACSTestSupport
import Foundation
import Testing

/// A client behind a balancer. It carries the token of its last write, and repeats a request that no node has served.
struct BalancedClient: Sendable {
    private let client: HTTPClient
    private var tokenField: String?
    private var writingNode: String?
    /// Whether the last request was sent more than once. An earlier attempt of a write may then have taken effect.
    private(set) var wasRepeated = false
    /// The reads that another node answered than the one that took the last write.
    private(set) var foreignReadCount = 0

    init(_ client: HTTPClient) { self.client = client }

    mutating func send(_ method: String, _ path: String, _ body: String? = nil) async throws -> HTTPAnswer {
        let deadline = ContinuousClock.now + Patience.time
        wasRepeated = false
        while true {
            let answer = try? await client.send(method, path, body, fields: tokenField.map { [$0] } ?? [])
            if let answer, ![502, 503].contains(answer.status) {
                if method == "GET" {
                    if answer["x-node"] != writingNode { foreignReadCount += 1 }
                } else if (200..<300).contains(answer.status) {
                    tokenField = try #require(answer.tokenField, "\(method) \(path)") as String
                    writingNode = answer["x-node"]
                }
                return answer
            }
            try #require(ContinuousClock.now < deadline, "no node serves \(method) \(path): \(answer?.text ?? "")")
            wasRepeated = true
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    /// This text of each element of a list, from all of its pages.
    mutating func walk(_ path: String, reading name: String) async throws -> [String] {
        var (next, texts) = (Optional(path), [String]())
        while let page = next {
            let answer = try await send("GET", page)
            try #require(answer.status == 200, "\(page): \(answer.text)")
            texts += answer.texts(name)
            try #require(texts.count < 20_000, "the pages of \(path) have no end")
            next = answer.nextPage
        }
        return texts
    }
}
