/// The rows of a store, as garbage collection changes them within one transaction.
package protocol CollectableRows {
    associatedtype Failure: Error

    /// Hands over tombstones without a stamp after `time`, with their numbers of arrival and in that order, until `take`
    /// returns `false`. A changed tombstone has arrived anew.
    func tombstones(
        of kind: RowKey.Kind, upTo time: HybridTime, arrivals: ClosedRange<Int64>, _ take: (EncodedRow, Int64) -> Bool
    ) throws(Failure)

    /// The greatest number of arrival; 0: there is no tombstone.
    func lastArrival(of kind: RowKey.Kind) throws(Failure) -> Int64

    /// Removes and returns the row with this key if it meets the condition. A todo goes to the rescued ones, and so
    /// does a record that has not expired.
    mutating func remove(_ key: RowKey, where condition: (EncodedRow) -> Bool) throws(Failure) -> RowHeader?
}
