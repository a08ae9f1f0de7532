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
    /// Equal on nodes that declare the same; `nil`: nothing is declared.
    package let digest: String?

    /// Those of these settings.
    package init(_ settings: Settings) {
        (collections, views) = (settings.collections, settings.views)
        digest = (collections + views).digest
    }
}

extension Node {
    /// Those of `configuration`, until `declare`.
    package var declarations: Declarations { declared.value }

    /// Gives the running node other declarations: see `Store.declare`. Calls must not overlap.
    package func declare(_ new: Declarations) async throws(NodeError) {
        // The database may still be opening, with the declarations of the start.
        while store == nil {
            guard (try? await Task.sleep(for: .milliseconds(50))) != nil else { throw .cancelled }
        }
        do {
            try await store?.declare(new.collections.map(\.layout)) {
                logger.log(.error, "Could not fill the table of a changed collection: trying on", [.reason: "\($0)"])
            }
        } catch { throw NodeError(error) }
        declared.value = new
    }
}
