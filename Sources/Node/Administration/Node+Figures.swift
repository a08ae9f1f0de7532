package import ACSCluster
internal import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
package import ACSStore
internal import Transport

/// The figures that a store keeps in memory, without its reads and writes.
@dynamicMemberLookup
package struct StoreFigures: Sendable {
    fileprivate let store: Store

    /// Each list reads this and `wallMilliseconds`, and a key path is slow.
    package var nextExpiry: Int64? { store.nextExpiry }
    /// The node's time.
    package var wallMilliseconds: Int64 { store.wallMilliseconds }

    /// A property of the store.
    package subscript<Value>(dynamicMember property: KeyPath<Store, Value>) -> Value { store[keyPath: property] }
}

/// What status, metrics and the tags of lists show.
extension Node {
    /// `nil` until the database is open.
    package var figures: StoreFigures? { store.map(StoreFigures.init) }

    /// The declared collections: see `CollectionSurvey`. Empty until the node serves, so a first sync has the disk to itself.
    package func collectionFigures() async -> [CollectionFigures] {
        let layouts: [CollectionLayout] = declarations.collections.map(\.layout)
        guard let store, isServing, !layouts.isEmpty else { return [] }
        return await survey.figures(of: layouts, in: store)
    }

    /// Reads the core at one moment. `nil` for a node that stands alone, or does not look for others yet.
    package func look<Answer: Sendable>(_ read: @Sendable (NodeCore, Moment) -> Answer) async -> Answer? {
        await driver?.look(read)
    }

    /// Why a backup or an export that begins now may lack writes of other nodes, as a clause; `nil`: there is no reason.
    package var doubt: String? {
        get async {
            let notSynced: String = "the node was not synced"
            guard !standsAlone else { return store?.holdupsAlone.isEmpty == true ? nil : notSynced }
            guard let driver, let own = store?.nodeID else { return notSynced }
            return await driver.look { core, moment -> String? in
                guard core.isSynced(at: moment) else { return notSynced }
                let down = Set(
                    core.replication.holdups(at: moment.time).filter { $0.cause == .down }.map(\.replica.nodeID))
                let others = moment.gc.roster.replicas.map(\.nodeID).filter { $0 != own }
                let isCutOff: Bool = !others.isEmpty && others.allSatisfy(down.contains)
                return isCutOff ? "the node reached none of the other replicas" : nil
            }
        }
    }
}
