package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore
internal import Logging

/// The collections and views of a node at one moment.
package struct Declarations: Sendable, Equatable {
    /// In the order of the configuration.
    package private(set) var collections: [CollectionDeclaration]
    /// In the order of the configuration.
    package private(set) var views: [CollectionDeclaration]
    /// Equal on nodes that declare the same; `nil`: nothing is declared. The node announces it to members and clients.
    package internal(set) var digest: String?

    /// Those of these settings.
    package init(_ settings: Settings) {
        self.init(CollectionsFile(collections: settings.collections, views: settings.views))
    }

    init(_ file: CollectionsFile) {
        collections = file.collections
        views = file.views
        digest = (collections + views).digest
    }

    /// The same as a document.
    package var file: CollectionsFile { CollectionsFile(collections: collections, views: views) }

    /// By collection.
    var timesToLive: [String: TimeToLive] {
        Dictionary(collections.map { ($0.name, $0.timeToLive ?? .never) }) { first, _ in first }
    }

    /// See `Settings.closing`. The digest stays that of the declarations as they were given.
    func closed(by settings: Settings) -> Declarations {
        let file: CollectionsFile = settings.closing(file)
        var closed: Declarations = self
        closed.collections = file.collections
        closed.views = file.views
        return closed
    }

    /// See `CollectionDeclaration.narrowed`. The digest stays, so other nodes see that this one has not followed.
    func narrowed(to next: Declarations) -> Declarations {
        var narrowed: Declarations = self
        narrowed.collections = collections.map { own in own.narrowed(to: next.collections.first { $0.name == own.name })
        }
        narrowed.views = views.map { own in
            // Another query may hide rows that this one shows.
            own.narrowed(to: next.views.first { $0.name == own.name && $0.layout.view?.sql == own.layout.view?.sql })
        }
        return narrowed
    }
}

extension Node {
    /// Those that the node serves: those of `configuration`, until `declare`.
    package var declarations: Declarations { keeper.served.value }

    /// Why the node serves other declarations than its own ones, as a sentence; `nil`: it has taken them whole.
    package var keptDeclarations: String? {
        let clauses: [String] = keeper.kept.value
        guard !clauses.isEmpty else { return nil }
        return
            "This node has not taken changes of its declarations that would lose data: \(clauses.joined(separator: "; ")). "
            + "To accept the loss, use 'apply --force', or set node.database.force_declarations for one reload or start"
    }

    /// Gives the running node other declarations of its own: see `Store.declare`. Unless it `isForced`, a change that
    /// destroys data is left out. After a throw only lives may have become longer. Calls must not overlap. `serve` makes
    /// the routes from `declarations`.
    package func declare(_ own: Declarations, isForced: Bool = false, serve: () -> Void) async throws(NodeError) {
        do throws(StoreError) {
            let store: Store = try await awaitStore()
            let (file, kept): (CollectionsFile, [String]) =
                isForced ? (own.file, []) : own.file.keepingData(of: try await store.formerCollections())
            let new = Declarations(file)
            store.note(timesToLive: new.timesToLive, wanted: own.timesToLive, changedAt: store.wallMilliseconds)
            try await declare(new, source: nil, kept: kept, serve: serve)
        } catch { throw NodeError(ofDeclaring: error) }
    }

    /// Call this once the store is open, and before the node serves.
    func takeDeclarations(atStartOf store: Store, isStopping: () -> Bool) async {
        // Nobody has seen a record end here since the node last ran.
        store.note(
            timesToLive: keeper.ofTables.timesToLive,
            wanted: keeper.kept.value.isEmpty ? [:] : Declarations(configuration).timesToLive,
            changedAt: store.gc.state.time.confirmed)
        await readDeclarations(from: store)
        reshapeCollections()
        logKeptDeclarations()
        // The upkeep does the rest, and tries again after a failure.
        try? await store.extendLives { $0 < store.wallMilliseconds + Self.leadOfLivesMilliseconds && !isStopping() }
    }

    /// A start extends the lives that would end within this time.
    private static let leadOfLivesMilliseconds: Int64 = 5_000

    private func logKeptDeclarations() {
        guard let reason = keptDeclarations else { return }
        logger.log(.warning, "The node goes on by a part of its former declarations", [.reason: reason])
    }

    /// Calls `serve` while no change of the declarations does.
    package func serveAnew(_ serve: () -> Void) { keeper.serveAnew(serve) }

    func declare(_ new: Declarations, source: String?, kept: [String] = [], serve: () -> Void) async throws(StoreError)
    {
        let store: Store = try await awaitStore()
        // A small collection shows its longer lives with the change. The upkeep does the rest of a large one.
        let deadline: ContinuousClock.Instant = .now + .milliseconds(500)
        try? await store.extendLives { _ in .now < deadline }
        try await store.declare(new.collections.map(\.layout), source: source)
        let former: CollectionsFile = keeper.ofTables.file
        keeper.noteTables(of: new, source: source, serve: serve)
        keeper.kept.value = kept
        logKeptDeclarations()
        // No client has seen the former declarations of a new node.
        guard !awaitsFirstTables.isSet else { return }
        let effects = DeclarationEffects(store: store, configuration)
        await DeclarationCheck(store: store, logger: logger).run(effects, from: former, to: new.file)
    }

    /// The database may still be opening, with the declarations of the start.
    func awaitStore() async throws(StoreError) -> Store {
        while true {
            if let store { return store }
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { throw .cancelled }
        }
    }
}

extension NodeError {
    init(ofDeclaring error: StoreError) {
        switch error {
        case .cancelled: self = .cancelled
        case .diskFull:
            self.init(NodeError(error).code, "\(error): a change needs disk space for its new tables, and 64 MiB more")
        default: self.init(error)
        }
    }
}
