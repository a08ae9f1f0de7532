internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSStore
internal import AutoClusterSyncNode
internal import HTTPTypes

extension Problem {
    private static let maximumListedNames: Int = 20

    /// See `API.notFound`. The answer depends only on the collections and views that `GET /api` shows this caller.
    /// `isShared`: see `Node.takesApply`.
    static func unknownCollection(
        at path: [String], for caller: Caller, among all: [CollectionDeclaration], isShared: Bool
    ) -> Problem? {
        guard path.count >= 2, ["api", "events"].contains(path[0]) else { return nil }
        let readable: [CollectionDeclaration] = all.filter { Rights(caller, $0).read != .nothing }
        if let found = readable.first(where: { $0.name == path[1] }) {
            if path[0] == "api", path.count == 4, ["history", "undo"].contains(path[3]), found.layout.view == nil,
                found.layout.history == nil
            {
                return Problem(status: .notFound, detail: found.historyAdvice)
            }
            guard path[0] == "events", found.layout.view != nil else { return nil }
            return Problem(
                status: .notFound,
                detail:
                    "\(found.name) is a view, and has no live query; follow its collections, and list it at each event")
        }
        let names: String = readable.prefix(maximumListedNames).map(\.name).joined(separator: ", ")
        let others: String = names.isEmpty ? "" : ", only \(names)\(readable.count > maximumListedNames ? ", …" : "")"
        let advice: String =
            isShared
            ? "declare one for all nodes with 'auto-cluster-sync apply'"
            : "after you declare one, send the node SIGHUP, or restart it"
        return Problem(
            status: .notFound, detail: "this node declares no such collection that you may read\(others); \(advice)")
    }
}
