/// The versions of the replication channel. Each stands for the forms of rows that it can carry.
package enum WireVersion {
    /// The one version that this program speaks. It carries the stored forms of all earlier ones.
    package static let current: UInt8 = deltas
    /// The version of a record without lives, as files of release 0.3.0 have them.
    package static let records: UInt8 = 3
    /// The first version whose records have lives, entries and marks.
    package static let lives: UInt8 = 4
    /// The first version in which a change travels as a delta, and whose records may have compacted sets.
    package static let deltas: UInt8 = 5
    /// A node with separate sites announces this version alone, so that no other node replicates with it.
    package static let sites: UInt8 = 6
}
