package import ACSReplicatedData

/// A reading of the wall clock that the cluster has not confirmed.
package func reading(_ milliseconds: Int64) -> WallReading { WallReading(milliseconds: milliseconds) }

extension [Row] {
    /// Each row with its encoded bytes.
    package var encoded: [EncodedRow] { map { EncodedRow($0) } }
}
