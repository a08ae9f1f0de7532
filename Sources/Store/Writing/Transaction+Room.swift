/// What gives way on a nearly full disk. `DiskRoom` has the limits.
extension Transaction {
    /// Whether the last room is kept for deletes. Edits of other programs then wait, as the writes of peers do.
    var isShortOfRoom: Bool { options.savesRoom || room?.admitsMerges == false }

    /// The records that a drop or a take-over handles in one step, by `Item.byteCount`, which is at least 128.
    var bytesForLog: Int { room.map { 128 * $0.rowsPerTransaction } ?? .max }

    /// Throws `diskFull` unless work in the background may keep what it has written so far. `share`: the part of the
    /// database's size that it will still need.
    func checkRoomForBuild(share: Double = 0) throws(StoreError) {
        guard try DiskRoom(of: database.files, database.connection)?.admitsBuild(share: share) == false else { return }
        throw .diskFull(path: path)
    }

    /// A search index that is half built serves nobody, so its pages go to clients that have no others.
    mutating func giveUpBuildsWithoutRoom() throws(StoreError) {
        guard room?.admitsWrites == false, !followsOutsideWrite, !options.isRepair else { return }
        for name in state.search.unfinished {
            try state.search.empty(name, database.connection)
            room = try database.room()
        }
    }

    /// A delete makes a history and a search index grow.
    mutating func makeRoomForDeletes() throws(StoreError) {
        if changes.deletedInSearch.isEmpty, !changes.hasDeleteInHistory { return }
        if isShortOfRoom {
            for name in changes.deletedInSearch.sorted() { try state.search.empty(name, database.connection) }
        }
        guard let bytes = room?.historyBytesToFree, bytes > 0, changes.hasDeleteInHistory else { return }
        try state.history.trimOldest(bytes: bytes, database.connection)
    }
}
