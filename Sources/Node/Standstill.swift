internal import ACSStore

/// A part of a node that has stopped working for good, so that only a restart can help.
package enum Standstill: CaseIterable, Sendable {
    case driver
    case writer

    /// What the probes and the supervisor are told.
    package var message: String {
        switch self {
        case .driver: "Node has stopped replicating, and does not recover by itself: restart it"
        case .writer:
            "Node cannot write its database, and does not recover by itself: check the disk, and restart the node"
        }
    }
}

extension Node {
    /// `nil`: the node works, however slowly. Read from memory, so it waits for neither part.
    package var standstill: Standstill? {
        if driver?.isStuck == true { return .driver }
        return store?.isWriterStuck == true ? .writer : nil
    }
}
