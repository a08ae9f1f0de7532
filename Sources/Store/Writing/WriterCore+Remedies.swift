internal import ACSRuntime

/// What the writer does when a transaction fails.
extension WriterCore {
    private enum Remedy: Equatable {
        /// On a full disk, the log itself may take the room.
        case emptyLog
        /// SQLite does not tell whether an index of another program has failed.
        case suspend(ForeignSchema.Suspects)
        case saveRoom, rebuildDerivedData, readAllRows

        /// In the order in which they are tried.
        static func all(for error: StoreError) -> [Remedy] {
            switch error {
            case .diskFull: [.emptyLog, .saveRoom]
            case .failed: ForeignSchema.Suspects.allCases.map(suspend)
            case .corrupt: [.rebuildDerivedData, .readAllRows]
            case .rowChanged: [.readAllRows]
            default: []
            }
        }
    }

    /// Runs `body` in one durable transaction, and publishes the changes. After a failure it runs again with the next
    /// remedy for that error. Repairs stay, even if `body` fails in the end.
    func transact<Value>(
        _ first: Transaction.Options = Transaction.Options(), _ body: (inout Transaction) throws(StoreError) -> Value
    ) throws(StoreError) -> Value {
        var options: Transaction.Options = first
        var tried: [Remedy] = []
        var hasMetDamage: Bool = false
        while true {
            do throws(StoreError) {
                if let value = try attemptSorting(options, body) {
                    if hasMetDamage { damageReadings.noteSuccess() }
                    return value
                }
                options.readsAllRows = true
                options.allowsEarlySending = false
            } catch {
                options.allowsEarlySending = false
                if error.isDamage, !hasMetDamage {
                    guard !options.isRepair, damageReadings.isDue() else { throw error.lasting }
                    hasMetDamage = true
                }
                var isRemedied: Bool = false
                for remedy in Remedy.all(for: error) where !isRemedied && !tried.contains(remedy) {
                    tried.append(remedy)
                    isRemedied = try apply(remedy, for: error, to: &options)
                }
                guard isRemedied else { throw error.lasting }
            }
        }
    }

    /// Returns `false` if the remedy cannot help.
    private func apply(_ remedy: Remedy, for error: StoreError, to options: inout Transaction.Options)
        throws(StoreError) -> Bool
    {
        switch remedy {
        case .emptyLog:
            if !options.isPatient { database.vitals.claimLog() }
            if room == nil { database.checkpoint() } else { _ = database.emptyLogAfterQuickReads() }
        case .suspend(let suspects):
            guard (try? ForeignSchema.hasSuspects(database.connection)) == true else { return false }
            options.suspects = suspects
            options.sortsInFiles = true
        case .saveRoom:
            options.savesRoom = true
            // A large index may fill a disk that had ample room.
            return room != nil || options.sortsInFiles
        case .rebuildDerivedData: return (try? rebuildDerivedData(after: error)) == true
        case .readAllRows:
            guard !isUnreadable else { return false }
            try readAfterDamage()
        }
        return true
    }

    /// Reading all rows may rebuild an index too.
    private func attemptSorting<Value>(
        _ options: Transaction.Options, _ body: (inout Transaction) throws(StoreError) -> Value
    ) throws(StoreError) -> Value? {
        guard options.sortsInFiles || options.readsAllRows else { return try attempt(options, body) }
        let database: WriterConnection = database
        return try database.connection.withTemporaryFiles(in: database.files.system) {
            () throws(StoreError) in try attempt(options, body)
        }
    }
}

extension StoreError {
    /// This error after all remedies.
    fileprivate var lasting: StoreError {
        guard case .rowChanged(let path, let id) = self else { return self }
        return .corrupt(path: path, reason: "the row \(id) is found damaged again and again")
    }
}
