internal import ACSOperations

/// The resources that all lists of the node share.
struct ListLimits: Sendable {
    /// The most lists that read at a time. The store has fewer readers, so more lists would only fill the memory.
    static let maximumReading = 16
    static let maximumWaiting = 4096

    let unsent: SharedRoom
    let turns = AsyncSemaphore(maximumReading, maximumWaiting: maximumWaiting)
}
