internal import CACSSQLite
internal import Glibc

extension Connection {
    /// Throws `diskFull` before work in the background takes the room that the log of clients' writes needs.
    func checkRoomForBuild() throws(StoreError) {
        var status: statvfs = .init()
        guard let path = sqlite3_db_filename(handle, "main"), statvfs(path, &status) == 0,
            Double(status.f_bavail) * Double(status.f_frsize) < Double(WriterConnection.maxUsualLogBytes)
        else { return }
        throw .diskFull(path: String(cString: path))
    }
}
