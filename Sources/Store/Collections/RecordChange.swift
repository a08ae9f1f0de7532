package import ACSReplication
package import Transport

/// A change of a record that a reader of this node can see. An expiry is one, and the later sweep is none.
package struct RecordChange: Sendable {
    /// The living record before the change; `nil`: there was none.
    package let old: UserRecord?
    /// The living record after the change; `nil`: it was deleted, or has expired.
    package let new: UserRecord?
    /// As in `TodoChange`.
    package let origin: NodeID?
}
