internal import ACSNodeConfiguration
internal import ACSRuntime
internal import ACSStore

/// Decides which declarations a node serves: those of its tables, with no more rights than the shared ones give.
final class DeclarationKeeper: Sendable {
    /// Why the tables are not those of the shared declarations. A member announces the raw value.
    enum Obstacle: String, Sendable {
        case clear = "yes"
        case full, unreadable, failed
        /// See `Settings.keepsOwnTables`.
        case program
    }

    /// The shared declarations, as far as this release can read them.
    struct Wanted: Sendable {
        let text: String
        let declarations: Declarations
        /// `nil`: they are whole.
        let fault: String?
    }

    /// The program's part in a change. Neither call may block.
    struct Listener: Sendable {
        /// Makes the routes from `served`.
        let serve: @Sendable () -> Void
        /// The tables have to follow.
        let follow: @Sendable () -> Void
    }

    private struct State: Sendable {
        var ofTables: Declarations
        /// The shared text that `ofTables` comes from; `nil`: they are the node's own.
        var source: String?
        var wanted: Wanted?
        var listeners: [Listener] = []

        func serve() { for listener in listeners { listener.serve() } }
    }

    /// The key of the tag with the `obstacle`. Only a node that follows has it.
    static let tag: String = "follows"

    /// Each request may read this, so it has a lock of its own.
    let served: LockedBox<Declarations>
    /// Also on a node that does not follow them.
    let received: LockedBox<SharedDeclarations?> = LockedBox(nil)
    let obstacle: LockedBox<Obstacle>
    /// The changes in the node's own declarations that it has not taken: see `CollectionsFile.keepingData`.
    let kept: LockedBox<[String]> = LockedBox([])
    /// See `Settings.sharesDeclarations`.
    let follows: Bool
    /// Whether the tables follow too, and not only the rights.
    let buildsTables: Bool
    private let settings: Settings
    private let state: LockedBox<State>

    init(_ settings: Settings) {
        let own = Declarations(settings)
        self.settings = settings
        follows = settings.sharesDeclarations
        buildsTables = follows && !settings.keepsOwnTables
        obstacle = LockedBox(settings.keepsOwnTables ? .program : .clear)
        served = LockedBox(own)
        state = LockedBox(State(ofTables: own))
    }

    /// Whether the node's own declarations no longer count.
    var isShared: Bool { state.update { $0.source != nil || $0.wanted != nil } }

    var ofTables: Declarations { state.value.ofTables }

    var wanted: Wanted? { state.value.wanted }

    /// What the tables have yet to follow.
    var pending: Wanted? { state.update { $0.wanted?.text == $0.source ? nil : $0.wanted } }

    func listen(_ listener: Listener) { state.update { $0.listeners.append(listener) } }

    /// See `StoreConfiguration.layoutsOfSource`.
    func resume(from source: String) -> [CollectionLayout]? {
        guard buildsTables, let file = try? CollectionsFile(text: source) else { return nil }
        change {
            $0.ofTables = Declarations(file)
            $0.source = source
        }
        return file.collections.map(\.layout)
    }

    /// See `StoreConfiguration.layoutsOverFormer`.
    func start(over former: [String: FormerCollection]) -> [CollectionLayout]? {
        guard !settings.forcesDeclarations else { return nil }
        let (file, clauses): (CollectionsFile, [String]) = ofTables.file.keepingData(of: former)
        guard !clauses.isEmpty else { return nil }
        kept.value = clauses
        change { $0.ofTables = Declarations(file) }
        return file.collections.map(\.layout)
    }

    /// Withdrawn rights have ended when this returns. The result tells whether the tables have to follow. `isCommit`: the
    /// writer tells of the present record. Any other caller may have read an older one.
    func receive(_ shared: SharedDeclarations, isCommit: Bool) -> Bool {
        var isNews: Bool = false
        change { state in
            let old: SharedDeclarations? = received.value
            guard isCommit || old.map({ $0.stamp <= shared.stamp }) ?? true else { return }
            received.value = shared
            guard follows, old?.text != shared.text else { return }
            let (file, fault): (CollectionsFile, ConfigurationError?) = CollectionsFile.readablePart(of: shared.text)
            state.wanted = Wanted(text: shared.text, declarations: Declarations(file), fault: fault?.description)
            if buildsTables { obstacle.value = .clear }
            isNews = true
        }
        return isNews
    }

    func askToFollow() { for listener in state.value.listeners { listener.follow() } }

    /// The store has the tables of `new`. `serve` stands in for that of the listeners.
    func noteTables(of new: Declarations, source: String?, serve: () -> Void) {
        state.update { state in
            state.ofTables = new
            state.source = source
            publish(state, serve: serve)
        }
    }

    /// Calls `serve` while no other change does.
    func serveAnew(_ serve: () -> Void) { state.update { publish($0, serve: serve) } }

    private func change(_ body: (inout State) -> Void) {
        state.update { state in
            body(&state)
            if declarations(in: state) != served.value { publish(state, serve: state.serve) }
        }
    }

    /// The digest changes only after the routes, since a client that sees it asks for the new routes at once.
    private func publish(_ state: State, serve: () -> Void) {
        let next: Declarations = declarations(in: state)
        var unannounced: Declarations = next
        unannounced.digest = served.value.digest
        served.value = unannounced
        serve()
        served.value = next
    }

    private func declarations(in state: State) -> Declarations {
        // The node's own have passed the checks of its file.
        let present: Declarations = state.source == nil ? state.ofTables : state.ofTables.closed(by: settings)
        return state.wanted.map { present.narrowed(to: $0.declarations.closed(by: settings)) } ?? present
    }
}
