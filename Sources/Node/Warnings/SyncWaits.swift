package import ACSCluster
internal import ACSMembership
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore

// The sentences of `waits_for` in `/health/info`.

extension NodeCore {
    /// What keeps this node from a proof that it is synced.
    package func syncWaits(at moment: Moment) -> [String] {
        let load: String? = replication.syncProgress(moment.summary).map {
            "the first sync, which has \($0.rowCount) of \($0.totalCount) rows"
        }
        // The members take no copy, so their absence says nothing.
        let awaited: [Awaited] = unavailability(at: moment) == .copy ? [] : replication.awaited
        return (load.map { [$0] } ?? []) + awaitedSeeds(at: moment).map(\.sentence)
            + awaited.map { $0.sentence(replication.absence(of:)) }
    }
}

extension StoreFigures {
    /// The same for a node that stands alone. It can compare itself with no other replica of its roster.
    package var syncWaitsAlone: [String] {
        self.holdupsAlone.map { Awaited.replica($0.replica.name).sentence { _ in .down } }
    }
}

extension MissingSeed {
    fileprivate var sentence: String {
        let remedy = ": start a node there, or take it out of cluster.seeds if its data is gone for good"
        let state =
            switch outcome {
            case nil, .noAnswer: "does not answer\(remedy)"
            case .joined: "has answered, and is no member now\(remedy)"
            case .refused: "refuses connections\(remedy)"
            case .resolutionFailed: "has no address"
            case .ownAddress: "leads to this node alone: set cluster.bootstrap if there is no other node"
            case .otherKey: "has another cluster key"
            case .otherTransport: "has another transport"
            case .otherVersion: "speaks another version"
            case .otherCluster: "belongs to another cluster"
            case .nameConflict: "knows another node with this node's name"
            case .copy: "knows a copy of this node's database"
            }
        return "the seed \(seed), which \(state)"
    }
}

extension Awaited {
    fileprivate func sentence(_ absence: (String) -> Absence) -> String {
        switch self {
        case .replica(let name):
            switch absence(name) {
            case .down: "the member \(name), which is down: start it, or evict it"
            case .cutOff: "the member \(name), which is down or out of reach: evict it only if it is gone for good"
            case .oneWay: "the member \(name), which is out of reach"
            case .otherTransport: "the member \(name), which seems to have another transport"
            case .otherKey: "the member \(name), which seems to have another cluster key"
            case .unmet: "the member \(name), which is down or out of reach, and may never have started"
            case .replaced: "the old database of \(name)"
            case .outdated: "the member \(name), whose release is before 0.8.0: \(Absence.outdated.remedy(for: "it"))"
            }
        case .comparison(let name): "a comparison with \(name)"
        case .nodesKnown(let name): "a seed or member that \(name) waits for"
        }
    }
}
