package import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore
internal import Logging

/// The collections and views of a node at one moment.
package struct Declarations: Sendable, Equatable {
    /// In the order of the configuration.
    package let collections: [CollectionDeclaration]
    /// In the order of the configuration.
    package let views: [CollectionDeclaration]
    /// Equal on nodes that declare the same; `nil`: nothing is declared. The node announces it to members and clients.
    package fileprivate(set) var digest: String?

    /// Those of these settings.
    package init(_ settings: Settings) {
        (collections, views) = (settings.collections, settings.views)
        digest = (collections + views).digest
    }
}

extension Node {
    /// Those of `configuration`, until `declare`.
    package var declarations: Declarations { declared.value }

    /// Gives the running node other declarations: see `Store.declare`. After a throw nothing has changed. Calls must not
    /// overlap.
    ///
    /// `serve` makes the routes from `declarations`. The digest changes only after that, since a client that sees it asks for
    /// the new routes at once.
    package func declare(_ new: Declarations, serve: () -> Void) async throws(NodeError) {
        // The database may still be opening, with the declarations of the start.
        while store == nil {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { throw .cancelled }
        }
        do { try await store?.declare(new.collections.map(\.layout)) } catch {
            guard case .diskFull = error else { throw NodeError(error) }
            throw NodeError(
                NodeError(error).code, "\(error): a change needs disk space for its new tables, and 64 MiB more")
        }
        let former: [CollectionDeclaration] = declarations.collections
        var unannounced: Declarations = new
        unannounced.digest = declarations.digest
        declared.value = unannounced
        serve()
        declared.value = new
        if let store { await DeclarationCheck(store: store, logger: logger).run(new.collections, after: former) }
    }
}
