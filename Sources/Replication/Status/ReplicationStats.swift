/// Counts since the start.
package struct ReplicationStats: Hashable, Sendable {
    /// Changes messages sent by broadcast, relayed ones among them.
    package var sentMessages = 0
    /// Changes messages sent by push, relayed ones among them.
    package var pushedMessages = 0
    /// Rows that clients committed here and that were sent to peers.
    package var sentRows = 0
    /// Changes messages that came, duplicates among them.
    package var receivedMessages = 0
    /// Rows that came in changes messages, without those of duplicates.
    package var receivedRows = 0
    /// Changes messages that were here already.
    package var duplicateMessages = 0
    /// Changes messages of another cluster, which were dropped.
    package var foreignMessages = 0
    /// Messages that could not be decoded, those of the next two counts among them.
    package var malformedMessages = 0
    /// Messages in an unknown version of the replication channel.
    package var unknownVersions = 0
    /// Changes messages, and reconciliations that this node led, with an unknown kind of row.
    package var unknownRecords = 0
    /// Changes messages passed on, since their sender did not reach everyone.
    package var relayedMessages = 0
    /// Rows that were news, whichever way they came.
    package var mergedRows = 0
    /// Merged rows whose writer's clock was further ahead than the allowed skew.
    package var aheadRows = 0
    /// Rows in changes messages that the filter has kept out.
    package var fencedRows = 0
    /// Merges that the store could not carry out.
    package var failedMerges = 0
    /// Gaps that opened in the streams of other nodes.
    package var gaps = 0
    /// Those of them that pulls closed without a reconciliation.
    package var pulledGaps = 0
    /// Pulls that this node sent.
    package var sentPulls = 0
    /// Pulls that peers sent to this node.
    package var receivedPulls = 0
    /// Changes messages sent again in answer to pulls.
    package var answeredPulls = 0
    /// Reconciliations that this node led.
    package var startedReconciliations = 0
    /// Reconciliations that this node led and that repaired a difference.
    package var productiveReconciliations = 0
    /// Reconciliations that this node led and that could not begin, or broke off.
    package var failedReconciliations = 0
    /// Round trips of the reconciliations that this node led and that ended well.
    package var reconciliationRoundTrips = 0
    /// Reconciliations that peers led with this node and that ended well.
    package var servedReconciliations = 0
    /// Rows sent in reconciliations that ended well, led or served.
    package var reconciledRowsSent = 0
    /// Rows received in reconciliations that ended well, led or served.
    package var reconciledRowsReceived = 0

    package init() {}

    mutating func count(_ failure: ReplicationMessage.Failure) {
        malformedMessages += 1
        switch failure {
        case .malformed, .unknownKind: break
        case .unknownRecord: unknownRecords += 1
        case .unknownVersion: unknownVersions += 1
        }
    }

    mutating func count(_ end: ReconciliationEnd) {
        guard let outcome = end.outcome else {
            failedReconciliations += 1
            if end.error == .unknownRecord { unknownRecords += 1 }
            return
        }
        mergedRows += outcome.mergedCount
        aheadRows += outcome.aheadCount
        reconciledRowsSent += outcome.sentCount
        reconciledRowsReceived += outcome.receivedCount
        guard end.led != nil else { return servedReconciliations += 1 }
        if outcome.isProductive { productiveReconciliations += 1 }
        reconciliationRoundTrips += outcome.roundTrips
    }
}
