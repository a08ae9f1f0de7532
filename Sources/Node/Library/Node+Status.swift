internal import ACSCluster
internal import ACSMembership
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore
internal import Transport

extension Node {
    /// A node and its cluster at one moment.
    public struct Status: Hashable, Sendable {
        /// What `/health/ready` says: whether a balancer should send clients here.
        public let isReady: Bool
        /// One sentence, with the reason if the node is not ready.
        public let message: String
        /// Whether a comparison has proved that the node has the cluster's data.
        public let isSynced: Bool
        /// Two nodes with equal fingerprints have equal data. `nil` until the database is read.
        public let fingerprint: String?
        /// All members, this node included. Empty for a node that stands alone, or has not started.
        public let members: [Member]
    }

    /// A node of the cluster, as this one sees it.
    public struct Member: Hashable, Sendable {
        /// What this node knows of the member.
        public enum State: Hashable, Sendable {
            /// It answers.
            case alive
            /// It has missed a probe.
            case suspect
            /// It has stopped answering.
            case failed
            /// It has said farewell.
            case left
        }

        /// Unique in the cluster.
        public let name: String
        /// `host:port` of its transport.
        public let address: String
        /// Whether it runs.
        public let state: State
    }

    /// Answers at any time, also before the start and after the stop.
    public var status: Status {
        get async {
            let view: (members: [Member], isSynced: Bool)? = await driver?.look { core, moment in
                (core.membership.members.filter(\.isConfirmed).map(Member.init), core.isSynced(at: moment))
            }
            let readiness: NodeReadiness = readiness
            return Status(
                isReady: readiness == .ready, message: life.end?.description ?? readiness.message,
                isSynced: view?.isSynced ?? (standsAlone && store?.holdupsAlone.isEmpty == true),
                fingerprint: store?.summary.fingerprint, members: view?.members ?? [])
        }
    }
}

extension Node.Member {
    fileprivate init(_ member: ACSMembership.Member) {
        let state: State =
            switch member.status {
            case .alive: .alive
            case .suspect: .suspect
            case .failed: .failed
            case .leaving, .left: .left
            }
        self.init(name: member.name, address: "\(member.address)", state: state)
    }
}
