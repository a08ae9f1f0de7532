package import ACSNodeConfiguration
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

    /// Gives the running node other declarations: see `Store.declare`. After a throw nothing has changed. Calls must not
    /// overlap. `serve` makes the routes from `declarations`.
    package func declare(_ new: Declarations, serve: () -> Void) async throws(NodeError) {
        do { try await declare(new, source: nil, serve: serve) } catch { throw NodeError(ofDeclaring: error) }
    }

    /// Calls `serve` while no change of the declarations does.
    package func serveAnew(_ serve: () -> Void) { keeper.serveAnew(serve) }

    func declare(_ new: Declarations, source: String?, serve: () -> Void) async throws(StoreError) {
        let store: Store = try await awaitStore()
        try await store.declare(new.collections.map(\.layout), source: source)
        let former: CollectionsFile = keeper.ofTables.file
        keeper.noteTables(of: new, source: source, serve: serve)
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
