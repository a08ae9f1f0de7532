internal import Cluster
internal import Replication
internal import Store
internal import Transport

extension NodeParts {
    /// Why a backup or an export that begins now may lack writes of other nodes, as a clause; `nil`: there is no reason.
    var doubt: String? {
        get async {
            let notSynced = "the node was not synced"
            guard let core else { return store?.syncWaitsAlone == [] ? nil : notSynced }
            guard let driver = core.driver, let own = store?.nodeID else { return notSynced }
            return await driver.look { core, moment -> String? in
                guard core.isSynced(at: moment) else { return notSynced }
                let holdups = core.replication.holdups(at: moment.time)
                let down = Set(holdups.filter { $0.cause == .down }.map(\.replica.nodeID))
                let reachesOne = moment.collection.roster.replicas.contains {
                    $0.nodeID != own && !down.contains($0.nodeID)
                }
                return down.isEmpty || reachesOne ? nil : "the node reached none of the other replicas of its roster"
            }
        }
    }
}
