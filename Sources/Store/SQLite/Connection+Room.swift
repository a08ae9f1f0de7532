internal import CACSSQLite
internal import Glibc

extension Connection {
    /// Throws `diskFull` before work in the background takes the room that the log of clients' writes needs.
    /// `share`: the part of the database's size that the work will need.
    func checkRoomForBuild(share: Double = 0) throws(StoreError) {
        var status: statvfs = .init()
        guard let path = sqlite3_db_filename(handle, "main"), statvfs(path, &status) == 0 else { return }
        let (pageBytes, freePages): (Int64, Int64) = (
            try integer("PRAGMA page_size"), try integer("PRAGMA freelist_count")
        )
        let used: Double = Double((try integer("PRAGMA page_count") - freePages) * pageBytes)
        let free: Double = Double(status.f_bavail) * Double(status.f_frsize) + Double(freePages * pageBytes)
        if free < used * share + Double(WriterConnection.maxUsualLogBytes) {
            throw .diskFull(path: String(cString: path))
        }
    }
}
