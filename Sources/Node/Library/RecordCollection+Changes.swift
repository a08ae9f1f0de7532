internal import ACSReplicatedData
internal import ACSRuntime
internal import ACSStore

extension RecordCollection {
    /// An element of ``changes(where:withSnapshot:)``. Several changes of a record on another node may come as one.
    public enum Change: Sendable {
        /// The record is new, or has begun to meet the conditions.
        case created(Record)
        /// The record as it is now.
        case updated(Record)
        /// The record as it was before its delete, or its expiry.
        case deleted(Record)
        /// The record as it is now. It meets the conditions no longer.
        case left(Record)
        /// Forget all records: each one comes anew as `created`, and then comes `ready`. A reader that falls 8 MiB behind
        /// gets this in place of the changes that it has missed. All readers get it after a transaction of over 32 MiB,
        /// and after a repair of the file.
        case reset
        /// The snapshot is complete. The next changes may repeat what it has shown.
        case ready
    }

    /// The result of ``changes(where:withSnapshot:)``. A further iteration collects its changes from its own start.
    public struct Changes: AsyncSequence, Sendable {
        /// For one task.
        public struct AsyncIterator: AsyncIteratorProtocol {
            private let source: Changes
            private let subscription: ChangeSubscription
            private var bell: AsyncStream<Void>.AsyncIterator
            private var filter: RecordFilter?
            private var snapshot: PagedRows?
            private var changes: ArraySlice<ItemChange> = []

            fileprivate init(_ source: Changes, _ subscription: ChangeSubscription) {
                (self.source, self.subscription) = (source, subscription)
                bell = subscription.rings.makeAsyncIterator()
            }

            /// `nil` once the node has stopped, or the task is cancelled. After ``NodeError/Code/undecodable`` it can go on.
            public mutating func next() async throws(NodeError) -> Change? {
                do throws(NodeError) { return try await nextChange() } catch {
                    guard error.code == .cancelled || (error.code == .notReady && source.node.life.isStopping) else {
                        throw error
                    }
                    return nil
                }
            }

            private mutating func nextChange() async throws(NodeError) -> Change? {
                let collection: RecordCollection = source.collection
                if filter == nil {
                    let selection: RecordSelection = try collection.shape.selection(source.conditions, isLive: true)
                    if collection.references(in: selection).contains(where: \.hasTwoSpellings) {
                        try await source.node.waitUntilReady()
                    }
                    filter = RecordFilter(try await collection.completed(selection))
                }
                while let filter, !Task.isCancelled {
                    if snapshot != nil {
                        if let row = try await snapshot?.next(from: collection.node) {
                            return .created(try collection.decode(row))
                        }
                        snapshot = nil
                        return .ready
                    }
                    while let change = changes.popFirst() {
                        if let shown = try show(change, by: filter) { return shown }
                    }
                    switch subscription.take() {
                    case .changes(let batch): changes = batch[...]
                    case .gap:
                        try await source.node.waitUntilReady()
                        // The snapshot is read after this, so it misses no change.
                        subscription.restart()
                        snapshot = PagedRows(filter.snapshot)
                        return .reset
                    case .nothing: guard await bell.next(isolation: #isolation) != nil else { return nil }
                    }
                }
                return nil
            }

            private func show(_ change: ItemChange, by filter: RecordFilter) throws(NodeError) -> Change? {
                let collection: RecordCollection = source.collection
                let (old, new) = (
                    change.old?.record.map(collection.shape.values), change.new?.record.map(collection.shape.values)
                )
                guard let transition = filter.transition(from: old, to: new), let values = new ?? old else {
                    return nil
                }
                let record: Record = try collection.decode(values)
                return switch transition {
                case .created: .created(record)
                case .updated: .updated(record)
                case .deleted: .deleted(record)
                case .left: .left(record)
                }
            }
        }

        private let collection: RecordCollection
        private let conditions: [Node.Condition]
        private let withSnapshot: Bool
        /// For the first iterator.
        private let first: LockedBox<ChangeSubscription?>

        private var node: Node { collection.node }

        init(_ collection: RecordCollection, conditions: [Node.Condition], withSnapshot: Bool) {
            (self.collection, self.conditions, self.withSnapshot) = (collection, conditions, withSnapshot)
            first = LockedBox(collection.node.subscriptions.add(to: collection.shape.name, withGap: withSnapshot))
        }

        /// The subscription ends with the iterator.
        public func makeAsyncIterator() -> AsyncIterator {
            AsyncIterator(
                self, first.exchange(nil) ?? node.subscriptions.add(to: collection.shape.name, withGap: withSnapshot))
        }
    }
}

extension RecordCollection.Change: Equatable where Record: Equatable {}
