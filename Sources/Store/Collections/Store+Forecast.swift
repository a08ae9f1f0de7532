package import ACSReplicatedData

/// What separate writes would do to the records as they are now.
package struct WriteForecast: Sendable {
    /// For the first of the writes, in their order. There is at least one.
    package let outcomes: [RecordOutcome]
    /// The encoded size of the records that these writes would update or delete.
    package let replacedBytes: Int
}

extension Store {
    /// Other writes wait for a forecast, so it covers no more writes than these.
    private static let maxForecastCount: Int = 1_000

    /// Plans the first of the writes by the rules of `RecordWrite.Mode.separate`, and stores none. `writes` is not empty.
    package func forecast(_ writes: ArraySlice<RecordWrite>) async throws(StoreError) -> WriteForecast {
        let first: [RecordWrite] = Array(writes.prefix(Self.maxForecastCount))
        return try await write { (transaction) throws(StoreError) in try transaction.forecast(first) }
    }
}
