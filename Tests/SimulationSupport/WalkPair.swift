internal import ACSCluster
package import ACSReplicatedData
package import ACSReplication
package import ACSSimulation
internal import ACSTestSupport
package import Transport

/// The result of a walk between two replicas in memory over a perfect exchange. The core's `ReconciliationSide` drives each side.
package struct WalkPair {
    package private(set) var initiator = ReconciliationOutcome()
    package private(set) var responder = ReconciliationOutcome()
    /// The messages that each side got, in order.
    package private(set) var toInitiator: [[UInt8]] = []
    package private(set) var toResponder: [[UInt8]] = []

    /// The most bytes of rows in one answer of either store; then the same for answers with more than one row.
    package private(set) var largestAnswer = 0
    package private(set) var largestAnswerOfMany = 0
    /// The number of questions to both stores.
    package private(set) var questionCount = 0

    /// Bytes of all messages.
    package var bytes: Int { (toInitiator + toResponder).reduce(0) { $0 + $1.count } }

    /// Runs a walk that `left` begins. `responderNode` is the id of the other side, where it is not that of its
    /// replica.
    package static func run(
        _ left: inout MemoryReplica, _ right: inout MemoryReplica, responderNode: NodeID? = nil,
        at wall: WallReading = reading(.max), plan: ReconciliationPlan = ReconciliationPlan(),
        limit: ReadLimit = ReadLimit()
    ) throws -> WalkPair {
        var pair = WalkPair()
        var leading = ReconciliationSide(ReconciliationInitiator(node: left.nodeID, plan: plan, limit: limit))
        var turn = leading.begin()
        var messages = try pair.carryOut(&turn, &leading, &left, \.initiator, wall)
        pair.toResponder += messages
        var following = ReconciliationSide(
            ReconciliationDonor(node: responderNode ?? right.nodeID, isSynced: true, limit: limit))
        messages = try pair.deliver(messages, to: &following, &right, \.responder, wall)
        while !messages.isEmpty {
            pair.toInitiator += messages
            messages = try pair.deliver(messages, to: &leading, &left, \.initiator, wall)
            pair.toResponder += messages
            messages = try pair.deliver(messages, to: &following, &right, \.responder, wall)
        }
        return pair
    }

    /// Delivers `messages` to one side and returns its answers.
    private mutating func deliver(
        _ messages: [[UInt8]], to side: inout ReconciliationSide, _ replica: inout MemoryReplica,
        _ outcome: WritableKeyPath<WalkPair, ReconciliationOutcome>, _ wall: WallReading
    ) throws -> [[UInt8]] {
        var answers: [[UInt8]] = []
        for message in messages {
            var turn = try side.received(ReconciliationMessage.decode(message))
            answers += try carryOut(&turn, &side, &replica, outcome, wall)
        }
        return answers
    }

    /// Answers a side's questions from its replica until the side waits for the other or has finished. Returns its
    /// messages.
    private mutating func carryOut(
        _ turn: inout ReconciliationTurn, _ side: inout ReconciliationSide, _ replica: inout MemoryReplica,
        _ outcome: WritableKeyPath<WalkPair, ReconciliationOutcome>, _ wall: WallReading
    ) throws -> [[UInt8]] {
        var messages: [[UInt8]] = []
        while true {
            messages += turn.messages
            switch turn.next {
            case .finished(let result):
                self[keyPath: outcome] = result
                return messages
            case .receive: return messages
            case .ask(let question):
                let answer = replica.answer(question, at: wall)
                note(answer)
                turn = try side.answered(answer, of: replica.cluster)
            }
        }
    }

    private mutating func note(_ answer: StoreAnswer) {
        questionCount += 1
        let rows =
            switch answer {
            case .compare(let comparison): comparison.ours.rows
            case .rows(let batch), .rest(let batch): batch.rows
            case .merge, .collect, .adopted, .topSums, .bucketSums, .digests, .page: [EncodedRow]()
            }
        let bytes = rows.reduce(0) { $0 + $1.bytes.count }
        largestAnswer = max(largestAnswer, bytes)
        if rows.count > 1 { largestAnswerOfMany = max(largestAnswerOfMany, bytes) }
    }
}
