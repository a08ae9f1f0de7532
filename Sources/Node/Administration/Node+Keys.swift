internal import ACSCluster
internal import ACSRuntime
internal import Keys

/// The rotation of the cluster's key while it runs: add the new key, use it, and remove the old one. Each call goes to all
/// members, and may be repeated. They throw ``NodeError/Code/refused`` if no key was changed.
extension Node {
    /// The keys of the cluster after a call. A key's name has eight hexadecimal digits, and tells nothing of the key.
    public struct KeyReport: Hashable, Sendable {
        /// What one member has answered.
        public struct Member: Hashable, Sendable {
            /// Unique in the cluster.
            public let name: String
            /// Whether it has answered, and has made the change.
            public let hasFollowed: Bool
            /// The names of its keys; it encrypts with the first one. `nil`: it has not answered.
            public let keys: [String]?
            /// Why it has not followed.
            public let problem: String?
        }

        /// The name of the key that the call has added, used or removed.
        public let key: String?
        /// This node first.
        public let members: [Member]
        /// The name of a key that other members use, and this node lacks.
        public let lackedKey: String?

        /// Whether all members have followed. Otherwise repeat the call before the next step.
        public var isComplete: Bool { members.allSatisfy(\.hasFollowed) }
    }

    /// Asks all members for the names of their keys.
    public func keys() async throws(NodeError) -> KeyReport { try await roll(nil) }

    /// Makes all members accept a further key: base64 of 32 random bytes.
    public func addKey(_ base64: String) async throws(NodeError) -> KeyReport {
        guard let key = ClusterKey(base64: base64) else {
            throw NodeError(.invalid, "expected base64 of exactly 32 bytes")
        }
        return try await roll(.add(key))
    }

    /// Makes all members encrypt with the key of this name. `force`: also if that cuts a member off.
    public func useKey(named name: String, force: Bool = false) async throws(NodeError) -> KeyReport {
        try await roll(.use(Self.keyName(name)), isForced: force)
    }

    /// Makes all members forget the key of this name. `force`: also if that cuts a member off.
    public func removeKey(named name: String, force: Bool = false) async throws(NodeError) -> KeyReport {
        try await roll(.remove(Self.keyName(name)), isForced: force)
    }

    private static func keyName(_ text: String) throws(NodeError) -> KeyName {
        guard let name = KeyName(digits: text) else {
            throw NodeError(.invalid, "expected the name of a key: eight hexadecimal digits")
        }
        return name
    }

    private func roll(_ change: KeyChange?, isForced: Bool = false) async throws(NodeError) -> KeyReport {
        if standsAlone, store != nil { throw .noKeys }
        guard let driver, !life.hasEnded else { throw life.end ?? NodeError(notReady: readiness) }
        let rollout: KeyRollout
        do { rollout = try await turns.keys.run { try await driver.rollKeys(change, isForced: isForced) } } catch {
            throw (error as? KeyRollout.Refusal).map { .keysRefused($0.reason) } ?? failure(error)
        }
        let members: [KeyReport.Member] = rollout.members.map {
            .init(
                name: $0.name, hasFollowed: rollout.hasFollowed($0), keys: $0.answer?.names.map(\.description),
                problem: $0.problem)
        }
        let lacked: KeyName? = await driver.look { core, _ in core.keys.lacked }
        return KeyReport(key: rollout.change?.name.description, members: members, lackedKey: lacked?.description)
    }
}

extension NodeError {
    /// Keys belong to a cluster.
    package static let noKeys: NodeError = NodeError(.refused, "the node stands alone, and has no cluster keys")

    /// `reason` is a clause.
    package static func keysRefused(_ reason: String) -> NodeError {
        NodeError(.refused, "no key was changed: \(reason)")
    }
}
