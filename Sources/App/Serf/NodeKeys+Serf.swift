internal import Keys
internal import Membership
internal import TransportKit

extension NodeKeys {
    /// Carries out a request of `serf keys`, by the same rules as the request of another node.
    func answer(_ request: SerfKeyRequest) async -> SerfCommand {
        guard !shared.current.acceptsClear else {
            return .refuse(request, objection: "this node \(KeyAnswer.Objection.acceptsClear)")
        }
        if let objection = await carryOut(request) {
            return .answer(request, keys: [], objection: "this node \(objection)")
        }
        return .answer(request, keys: request.action == .list ? shared.current.keys.map(\.base64) : [], objection: nil)
    }

    /// Returns the reason of a failure, in words that follow the node's name.
    private func carryOut(_ request: SerfKeyRequest) async -> String? {
        let change: KeyChange
        switch (request.action, try? ClusterKey(request.key)) {
        case (.list, _): return nil
        case (_, nil): return "takes only keys of \(ClusterKey.byteCount) bytes"
        // The request may be a recorded one, and the key may have been removed for a leak.
        case (.install, let key?) where hasRemoved(KeyName(of: key)):
            return "has removed this key; only 'keys add' brings it back"
        case (.install, let key?): change = .add(key)
        case (.use, let key?): change = .use(KeyName(of: key))
        case (.remove, let key?): change = .remove(KeyName(of: key))
        }
        guard let ticket = await answer(.claim)?.ticket, let answer = await answer(.change(change, ticket: ticket))
        else { return "is busy" }
        return answer.objection?.description
    }
}
