import ACSRuntime
@testable import AutoClusterSync
import Foundation
import Transport

/// A client that creates, updates and deletes todos through one node until it is stopped, and records its writes in a
/// ledger. It is a workload, and has no HTTP code of its own.
struct LoadClient: Sendable {
    /// Keys that all clients write. They are created before the faults begin. Clients never delete those with an odd
    /// number.
    static let sharedKeys = (0..<8).map { "shared-\($0)" }
    private static let ownedKeyCount = 12

    let name: String
    let node: HTTPClient
    private var generator: SeededGenerator
    private var ledger = WriteLedger()
    private var keys: [String] = []
    private var keyNumber = 0
    private var textNumber = 0

    /// `name` must differ from those of other clients: the client's keys and texts contain it.
    init(name: String, node: HTTPClient, seed: UInt64) {
        self.name = name
        self.node = node
        generator = SeededGenerator(seed: seed)
        keys = (0..<Self.ownedKeyCount).map { _ in newKey() }
    }

    /// Writes until `stop` is set, and returns the ledger.
    mutating func run(until stop: AtomicFlag, counting acknowledged: AtomicCount = AtomicCount()) async -> WriteLedger {
        while !stop.isSet {
            let outcome = chance(0.2) ? await writeShared() : await writeOwned()
            if outcome == .acknowledged { acknowledged.add() }
            // After a failure the client goes on, but more slowly.
            try? await Task.sleep(for: .milliseconds(outcome == .acknowledged ? 25 : 50))
        }
        return ledger
    }

    private mutating func writeOwned() async -> WriteLedger.Outcome {
        let index = Int.random(in: keys.indices, using: &generator)
        let key = keys[index]
        let before = ledger.value(of: key)
        let write = before == nil ? .create(newText()) : nextWrite(canDelete: true)
        let (outcome, answer) = await send(write, to: key)
        ledger.note(outcome, of: write, toOwned: key)
        if outcome == .unknown { keys[index] = newKey() }
        switch answer {
        case .todo(let todo):
            let shown = WriteLedger.Value(text: todo.todo, isCompleted: todo.completed)
            if let expected = write.applied(to: before), shown != expected {
                ledger.contradict("\(key): the answer to \(write) shows \(shown)")
            }
        case .status(let status) where status == 404 || status == 409:
            ledger.contradict(
                "\(key): \(write) was answered with \(status), after \(before.map { "\($0)" } ?? "nothing")")
        case .status, nil: break
        }
        return outcome
    }

    private mutating func writeShared() async -> WriteLedger.Outcome {
        let index = Int.random(in: Self.sharedKeys.indices, using: &generator)
        let write = nextWrite(canDelete: index % 2 == 0)
        let begin = ContinuousClock.now
        let key = Self.sharedKeys[index]
        let (first, answer) = await send(write, to: key)
        var outcome: WriteLedger.Outcome = first
        let createdAt: String? = if case .todo(let todo)? = answer { todo.created_at } else { nil }
        ledger.note(outcome, of: write, toShared: key, begin: begin, end: .now, createdAt: createdAt)
        if index % 2 == 0, chance(0.3) {
            let write = WriteLedger.Write.create(newText())
            let begin = ContinuousClock.now
            outcome = await send(write, to: key).outcome
            ledger.note(outcome, of: write, toShared: key, begin: begin, end: .now)
        }
        return outcome
    }

    private enum Answer {
        case todo(Todo)
        case status(Int)
    }

    /// 404 and 409 mean that the write has not happened. 503 and 507 promise that nothing has changed. After any other
    /// error the outcome is unknown.
    static func outcome(of answer: HTTPAnswer) -> WriteLedger.Outcome {
        switch answer.status {
        case 200, 201, 204: .acknowledged
        case 404, 409, 507: .refused
        // A disk that has failed may have kept the write. This 503 alone has no `Retry-After`.
        case 503 where answer["retry-after"] != nil: .refused
        default: .unknown
        }
    }

    /// Sends a write. When the connection breaks the outcome is unknown.
    private func send(
        _ write: WriteLedger.Write, to key: String
    ) async -> (outcome: WriteLedger.Outcome, answer: Answer?) {
        do {
            let answer = try await request(write, key)
            let outcome = Self.outcome(of: answer)
            if outcome == .acknowledged, write != .delete {
                return (outcome, .todo(try answer.value(of: answer.status)))
            }
            return (outcome, .status(answer.status))
        } catch HTTPClient.Failed.notConnected {
            return (.refused, nil)
        } catch {
            return (.unknown, nil)
        }
    }

    /// No key and no text of these clients has to be escaped.
    private func request(_ write: WriteLedger.Write, _ key: String) async throws -> HTTPAnswer {
        let path = "/todos/by-extern-id/\(key)"
        switch write {
        case .create(let text): return try await node.create(key, text)
        case .delete: return try await node.send("DELETE", path)
        case .update(let text, let isCompleted):
            let members = [text.map { #""todo":"\#($0)""# }, isCompleted.map { #""completed":\#($0)"# }]
            return try await node.send("PUT", path, "{\(members.compactMap(\.self).joined(separator: ","))}")
        }
    }

    private mutating func nextWrite(canDelete: Bool) -> WriteLedger.Write {
        if canDelete, chance(0.2) { return .delete }
        return chance(0.7)
            ? .update(text: newText(), isCompleted: nil) : .update(text: nil, isCompleted: chance(0.5))
    }

    private mutating func newKey() -> String {
        keyNumber += 1
        return "\(name)-\(keyNumber)"
    }

    /// A text that is written only once, so that it identifies the write that a node shows.
    private mutating func newText() -> String {
        textNumber += 1
        return "\(name) wrote \(textNumber)"
    }

    private mutating func chance(_ share: Double) -> Bool { Double.random(in: 0..<1, using: &generator) < share }
}
