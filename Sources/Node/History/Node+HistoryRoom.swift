internal import ACSNodeConfiguration
internal import ACSStore

extension Node {
    /// Whether a change of `count` records is too large for the history of its collection, so that no undo could take it
    /// back. `bytes` is the encoded size of the stored records that it would replace or delete. Empty for a collection
    /// without history, and for a change that replaces nothing.
    package func lossOfHistory(replacing bytes: Int64, records count: Int, in collection: String) -> [Loss] {
        guard bytes > 0, let limits = declarations.collections.first(where: { $0.name == collection })?.layout.history
        else { return [] }
        let needed: Int64 = HistoryLimits.bytes(forReplacing: bytes, records: count)
        guard needed > limits.bytes else { return [] }
        let message: String =
            "the change could not be undone: it needs about \((needed >> 20) + 1) MiB of history, and the history_size "
            + "of \(collection) is \(limits.bytes >> 20) MiB"
        return [Loss(.beyondHistory, message)]
    }
}
