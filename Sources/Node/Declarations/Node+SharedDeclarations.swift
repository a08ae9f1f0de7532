internal import ACSCluster
package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
internal import Logging

/// Storing and following the declarations of the whole cluster. See DESIGN.md, "Shared declarations".
extension Node {
    /// The latest that this node has received, whether it follows them or not.
    package var sharedDeclarations: SharedDeclarations? { keeper.received.value }

    /// Whether the shared declarations have replaced the node's own. Waits until the database is open.
    package var hasSharedDeclarations: Bool {
        get async {
            guard keeper.follows, (try? await awaitStore()) != nil else { return false }
            return keeper.isShared
        }
    }

    /// Whether only `apply` changes the node's collections, and its own files no longer do.
    package var takesApply: Bool { keeper.buildsTables && keeper.isShared }

    /// Throws unless the node may set declarations. A new database knows nothing of the rights that its cluster has withdrawn.
    package func requireMetCluster() async throws(NodeError) {
        let isNew: Bool? = await look { core, _ in core.replication.hasNewDatabase }
        guard isNew ?? (!standsAlone && beganEmpty.isSet) else { return }
        throw NodeError(
            .refused,
            "this node's database is new, and has not met its cluster, which may have newer declarations: start the nodes "
                + "that 'auto-cluster-sync status' names. If none has data, set cluster.bootstrap: true for one start")
    }

    /// What the node is meant to serve, as a document for `collections_file`. It may still build the tables for that.
    package var declarationsInForce: String { keeper.pending?.text ?? keeper.ofTables.file.text }

    /// What an `apply` replaces: the shared declarations, also if this node does not follow them, or else its own.
    package var replacedByApply: CollectionsFile {
        sharedDeclarations.map { CollectionsFile.readablePart(of: $0.text).file } ?? keeper.ofTables.file
    }

    /// Whether the tables have yet to follow the shared declarations.
    package var hasToFollow: Bool { keeper.buildsTables && keeper.pending != nil }

    /// Call this before the node runs. `serve` makes the routes from `declarations`. `follow` asks for a call of
    /// `followSharedDeclarations`. Any thread calls them, and neither may block.
    package func onSharedDeclarations(serve: @escaping @Sendable () -> Void, follow: @escaping @Sendable () -> Void) {
        keeper.listen(DeclarationKeeper.Listener(serve: serve, follow: follow))
    }

    /// Gives the node the tables of the shared declarations, as `declare` does.
    package func followSharedDeclarations(serve: () -> Void) async throws(NodeError) {
        defer { if keeper.pending == nil || keeper.obstacle.value != .clear { awaitsFirstTables.set(false) } }
        guard let wanted = keeper.pending else { return }
        if let fault = wanted.fault {
            keeper.obstacle.value = .unreadable
            throw NodeError(.configuration, "this release cannot read the shared declarations, so upgrade it: \(fault)")
        }
        do { try await declare(wanted.declarations, source: wanted.text, serve: serve) } catch {
            keeper.obstacle.value = if case .diskFull = error { .full } else { .failed }
            throw NodeError(ofDeclaring: error)
        }
        keeper.obstacle.value = .clear
    }

    /// Stores declarations for all nodes. The caller has checked them.
    package func apply(_ file: CollectionsFile) async throws(NodeError) {
        let store: Store = try servingStore
        let origin = SharedDeclarations.Origin(nodeName: configuration.nodeName, milliseconds: clock.milliseconds)
        let write: RecordWrite = SharedDeclarations.write(
            file.text, digest: Declarations(file).digest, from: origin, over: sharedDeclarations)
        let outcomes: [RecordOutcome]
        do { outcomes = try await store.write([write]) } catch { throw NodeError(error) }
        guard !outcomes.contains(where: \.isFailure) else {
            throw NodeError(.full, "the record of the declarations is full until this node has met all replicas")
        }
        logger.info("An operator has applied declarations")
    }

    /// For the writer's thread, with the records of each commit. So a node that has merged a withdrawal of a right does not
    /// become synced before it obeys it. `nil`: any record may have changed.
    func noteDeclarations(among changes: [ItemChange]?) {
        guard let changes else {
            unknownChanges.continuation.yield()
            return
        }
        if let record = changes.last(where: { $0.new?.key == .sharedDeclarations })?.new?.record {
            receive(record, in: store, isCommit: true)
        }
    }

    /// Reads the record after each commit whose changes are not known. Runs until it is cancelled.
    func watchDeclarations(in store: Store) async {
        for await _ in unknownChanges.stream { await readDeclarations(from: store) }
    }

    func readDeclarations(from store: Store) async {
        while !Task.isCancelled {
            do throws(StoreError) {
                if let record = try await store.record(.sharedDeclarations)?.record {
                    receive(record, in: store, isCommit: false)
                }
                return
            } catch .overloaded, .busy { try? await Task.sleep(for: .milliseconds(100)) } catch { return }
        }
    }

    private func receive(_ record: UserRecord, in store: Store?, isCommit: Bool) {
        guard let shared = SharedDeclarations(record), keeper.receive(shared, isCommit: isCommit) else { return }
        // The tables may take long, and no record may be swept meanwhile.
        if keeper.buildsTables, let wanted = keeper.wanted?.declarations {
            store?.note(timesToLive: wanted.timesToLive, changedAt: shared.origin.milliseconds)
        }
        if keeper.buildsTables, beganEmpty.isSet, !isServing { awaitsFirstTables.set() }
        keeper.askToFollow()
    }
}
