internal import Keys
internal import Transport

/// One round of requests about keys, at most one to each member. It limits the exchanges, and repeats failed ones.
struct KeyPoll: Sendable {
    /// One request of one poll. `index` is the member's place in the poll's list.
    struct Call: Hashable, Sendable {
        let poll: UInt64
        let index: Int
    }

    /// The result of one exchange.
    typealias Attempt = Result<KeyMember.Outcome, ExchangeError>

    private struct Question: Sendable {
        let index: Int
        let message: KeyMessage
        let address: PeerAddress
        let retryEnd: EngineInstant
        /// When to ask next; `nil` while an exchange is under way.
        var due: EngineInstant?
    }

    /// The most members that are asked at a time.
    static let maxExchanges = 16
    private static let retryPause: Duration = .milliseconds(50)

    let members: [KeyMember]
    private let number: UInt64
    private let retryLimit: Duration
    private let requestCount: Int
    private var unsent: ArraySlice<(index: Int, request: KeyRequest)>
    private var questions: [Question] = []
    private var results: [Int: KeyMember.Outcome] = [:]

    /// `requests` are in the order of `members`, which begin with this node.
    init(
        _ number: UInt64, _ requests: [(index: Int, request: KeyRequest)], to members: [KeyMember], retryLimit: Duration
    ) {
        (self.number, self.members, self.retryLimit) = (number, members, retryLimit)
        (unsent, requestCount) = (requests[...], requests.count)
    }

    /// By the indices of the members; `nil` until each request has its outcome.
    var outcomes: [Int: KeyMember.Outcome]? { results.count == requestCount ? results : nil }

    var nextRetry: EngineInstant? { questions.compactMap(\.due).min() }

    /// Removes the request to this node itself, which needs no exchange.
    mutating func takeLocalRequest() -> (Call, KeyRequest)? {
        unsent.first?.index == 0 ? (Call(poll: number, index: 0), unsent.removeFirst().request) : nil
    }

    /// Asks further members while there is room, and repeats the questions that are due.
    mutating func ask(with ring: Keyring, at now: EngineInstant, _ out: inout [KeyEngine.Effect]) {
        while questions.count < Self.maxExchanges, let (index, request) = unsent.popFirst() {
            let member = members[index]
            guard let address = member.address, !member.isAgent else {
                results[index] = .silent
                continue
            }
            if case .change = request { precondition(!ring.acceptsClear, "a change of keys could travel in clear") }
            let message = KeyMessage.question(request, receiver: member.name, sealing: ring.first.name)
            let end = member.isDown ? now : now + retryLimit
            questions.append(Question(index: index, message: message, address: address, retryEnd: end, due: now))
        }
        for (place, question) in questions.enumerated() where question.due.map({ $0 <= now }) == true {
            questions[place].due = nil
            out.append(.ask(Call(poll: number, index: question.index), question.message, question.address))
        }
    }

    /// Ignores the calls of other polls.
    mutating func take(_ attempt: Attempt, for call: Call, at now: EngineInstant) {
        guard call.poll == number else { return }
        let place = questions.firstIndex { $0.index == call.index }
        switch attempt {
        case .success(let outcome): results[call.index] = outcome
        case .failure(let error):
            if let place, now < questions[place].retryEnd { return questions[place].due = now + Self.retryPause }
            results[call.index] = error == .otherKey ? .otherKey : .silent
        }
        if let place { questions.remove(at: place) }
    }
}
