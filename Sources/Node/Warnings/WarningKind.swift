/// The raw values appear in `/health/info`, in the metrics, and in the tags of members.
package enum WarningKind: String, Sendable, CaseIterable {
    // What is wrong with the node itself, the gravest first. It announces these.
    case cannotStore = "cannot_store"
    case diskSpace = "disk_space"
    case damaged
    case restarts
    case copy
    case notSynced = "not_synced"
    case declarations
    case keptDeclarations = "kept_declarations"
    case roleWithoutTokens = "role_without_tokens"
    case certificate
    case loginKeys = "login_keys"
    case backup
    case reload
    case clock
    case unconfirmedTime = "unconfirmed_time"
    case address
    case rescued
    case heldBack = "held_back"
    case setAside = "set_aside"
    case dropped
    case waitingEdits = "waiting_edits"
    case historyCutShort = "history_cut_short"

    // How the node reaches others, and what it sees of them. One fault shows on many nodes at once.
    case cutOff = "cut_off"
    case otherKey = "other_key"
    case unreachable
    case dialOutOnly = "dial_out_only"
    case link
    case longLink = "long_link"
    case hub
    case memberDown = "member_down"
    case memberClock = "member_clock"
    case lag
    case noMajority = "no_majority"
    case sweep
    case tombstones
    case otherDeclarations = "other_declarations"
    case lostDeclarations = "lost_declarations"

    // What the node finds in its data.
    case mistyped
    case undeclared
    case crowded

    /// What other nodes say of a member that announces this kind, after its name; `nil`: this release announces none.
    var predicate: String? {
        switch self {
        case .cannotStore: "takes no writes, since its disk is full or fails"
        case .diskSpace: "has little disk space left"
        case .damaged: "has found damage in its database"
        case .restarts: "keeps restarting"
        case .copy: "has a database of which a copy runs too"
        case .notSynced: "is not synced"
        case .declarations: "has not followed the shared declarations"
        case .keptDeclarations: "has not taken changes of its declarations that would lose data"
        case .roleWithoutTokens: "has no token for a role that the declarations name"
        case .certificate: "has a TLS certificate that ends within a week, or has ended"
        case .loginKeys: "cannot fetch the JWT public keys"
        case .backup: "cannot make its scheduled backups"
        case .reload: "has failed to reload its files"
        case .clock: "has a clock that is wrong, or differs from others"
        case .unconfirmedTime: "cannot confirm its time, and removes nothing by it"
        case .address: "lacks an address that its settings name"
        case .rescued: "has rescued rows, which wait for a decision"
        case .heldBack: "holds back rows that another program has made invalid"
        case .setAside: "has set rows of another program aside"
        case .dropped: "has dropped an index, trigger or column of another program"
        case .waitingEdits: "has yet to take over and replicate writes by SQL"
        case .historyCutShort: "keeps less history than declared, because of history_size"
        case .cutOff, .otherKey, .unreachable, .dialOutOnly, .link, .longLink, .hub, .memberDown, .memberClock, .lag,
            .noMajority, .sweep, .tombstones, .otherDeclarations, .lostDeclarations, .mistyped, .undeclared, .crowded:
            nil
        }
    }

    /// How long the warning lasts before it is announced. Each start or `apply` may bring some kinds for a moment.
    /// A copy must have stood back before it would announce anything.
    var patience: Duration {
        if self == .notSynced || self == .waitingEdits { return .seconds(10) }
        return [.declarations, .clock, .unconfirmedTime, .address, .copy].contains(self) ? .seconds(3) : .zero
    }
}
