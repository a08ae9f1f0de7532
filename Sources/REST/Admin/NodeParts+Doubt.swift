internal import ACSCluster
internal import ACSReplication
internal import ACSStore
internal import AutoClusterSyncNode

extension NodeParts {
    /// Why a backup or an export that begins now may lack writes of other nodes, as a clause; `nil`: there is no reason.
    var doubt: String? {
        get async {
            let notSynced = "the node was not synced"
            guard !node.standsAlone else { return store?.syncWaitsAlone == [] ? nil : notSynced }
            guard let driver = node.driver, let own = store?.nodeID else { return notSynced }
            return await driver.look { core, moment -> String? in
                guard core.isSynced(at: moment) else { return notSynced }
                let holdups = core.replication.holdups(at: moment.time)
                let down = Set(holdups.filter { $0.cause == .down }.map(\.replica.nodeID))
                let others = moment.gc.roster.replicas.map(\.nodeID).filter { $0 != own }
                let isCutOff = !others.isEmpty && others.allSatisfy(down.contains)
                return isCutOff ? "the node reached none of the other replicas of its roster" : nil
            }
        }
    }
}
