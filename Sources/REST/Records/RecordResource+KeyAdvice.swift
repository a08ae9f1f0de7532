internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSStore
internal import AutoClusterSyncNode

/// The 404 for a path that may have a record's key in the place of its id.
extension RecordResource {
    /// Tells how to find a record by its key, if `problem` is `noSuchRecord`. The advice depends on no stored record, so it
    /// reveals none.
    func withKeyAdvice(_ problem: Problem, for id: String) -> Problem {
        guard problem.detail == Problem.noSuchRecord.detail, !CollectionDeclaration.looksDerived(id),
            let key = declaration.soleKey, let derived = declaration.derivedID(ofKey: id)
        else { return problem }
        var advised: Problem = problem
        advised.detail +=
            "; a path takes the id, not the key. A record that is created with this \(key.name) has the id \(derived), "
            + "and GET \(path)?\(key.name):eq=\(PercentEncoding.encode(id, keeping: "-._~")) finds it"
        return advised
    }

    /// Runs the endpoint of a path with an id.
    func withKeyAdvice<Value>(for arguments: Arguments, _ body: () async throws -> Value) async throws -> Value {
        do { return try await body() } catch {
            guard let problem = error as? Problem ?? (error as? NodeError).map({ Problem($0) }),
                problem.detail == Problem.noSuchRecord.detail
            else { throw error }
            throw withKeyAdvice(problem, for: arguments.text("id") ?? "")
        }
    }
}
