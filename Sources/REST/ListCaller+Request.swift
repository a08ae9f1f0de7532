internal import ACSOperations
internal import ACSStore

extension ListCaller {
    /// The subject of a JWT is one caller. Other clients are told apart by their roles and their network.
    init(_ client: Client, _ caller: Caller) {
        var hasher = Hasher()
        if caller.user == nil {
            hasher.combine(caller.roles)
            hasher.combine(client.address().flatMap { ClientNetwork($0) })
        }
        self.init(id: caller.user ?? hasher.finalize(), isThere: client.isThere)
    }

    init(_ arguments: Arguments) { self.init(arguments.client, arguments.caller) }
}
