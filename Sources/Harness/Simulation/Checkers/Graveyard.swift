internal import ACSReplicatedData
internal import Transport

/// Every tombstone that a round has collected. The checkers judge a replica as if it still had them.
struct Graveyard {
    /// One create of one todo.
    struct Create: Hashable {
        let key: ByteString
        let stamp: Stamp
    }

    /// By key the collected tombstone with the latest delete, and the floor of its round.
    private(set) var graves: [ByteString: (tombstone: Row, floor: Watermark)] = [:]
    /// Creates that a replica of a round had stored, and that the round's tombstones ended: the floor of that round.
    private(set) var buried: [Create: Watermark] = [:]
    /// Todos for which the greatest stamp need not stand. A stranger made them before a collected delete, or a guest
    /// rescued a write to them, or the only floor over them was thrown away. They still have to be equal everywhere.
    /// A create or a delete after the stamp ends the contest.
    private(set) var contested: [ByteString: (upTo: Stamp, excuse: Excuse)] = [:]
    /// The keys whose collected delete went with a disk or a snapshot. No other contest lets deleted values return.
    private(set) var lostDeletes: Set<ByteString> = []
    /// The living rows that guests have rescued.
    var rescued: [ByteString: [RowHeader]] = [:]
    /// For the latest create of a record, the earlier creates that a node has merged with it.
    var mergedLives: [Create: Set<Stamp>] = [:]
    /// Each round: its floor, the keys of its tombstones, and the databases that took part and have not been damaged or
    /// replaced since.
    var rounds: [(floor: Watermark, keys: Set<ByteString>, databases: Set<NodeID>)] = []
    /// An operator or a fault has given some node a reason to be a guest with old rows.
    var expectsGuests = false

    /// `creates`: those of this key that a replica of the round had stored.
    mutating func bury(_ tombstone: Row, with creates: [Create], under whole: Watermark) {
        // No node needs the floor for the rows of other sites to keep this one out.
        let floor: Watermark = SiteKeys.site(of: tombstone.key).map { whole.restricted(to: SiteID($0)) } ?? whole.shared
        if !hasEnded(tombstone.key, tombstone.presence.stamp) { graves[tombstone.key] = (tombstone, floor) }
        // Two parts of a cluster may collect one delete, each with other edits.
        if let grave = graves[tombstone.key], grave.tombstone.presence == tombstone.presence {
            graves[tombstone.key]?.tombstone = grave.tombstone.merged(with: tombstone)
        }
        for create in creates where create.stamp < tombstone.presence.stamp && buried[create] == nil {
            buried[create] = floor
        }
    }

    /// Whether a collected delete of this todo is at least as late as the stamp.
    func hasEnded(_ key: ByteString, _ stamp: Stamp) -> Bool {
        graves[key].map { stamp <= $0.tombstone.presence.stamp } ?? false
    }

    /// The contest reaches up to the stamp, and up to the collected delete.
    mutating func contest(_ key: ByteString, upTo stamp: Stamp, _ excuse: Excuse) {
        let end: Stamp = max(stamp, contested[key]?.upTo ?? stamp, graves[key]?.tombstone.latestStamp ?? stamp)
        if excuse != .unknownCreate, excuse != .rescued { lostDeletes.insert(key) }
        contested[key] = (end, contested[key]?.excuse ?? excuse)
    }

    func isContested(_ key: ByteString, _ presence: Stamp) -> Bool {
        contested[key].map { presence <= $0.upTo } ?? false
    }

    /// Why the row is contested; `nil`: it is not.
    func excuse(for row: Row) -> Excuse? { excuse(for: row.key, life: row.presence.stamp) }

    /// Why the writes of this life are contested; `nil`: they are not.
    func excuse(for key: ByteString, life: Stamp) -> Excuse? { isContested(key, life) ? contested[key]?.excuse : nil }

    /// Whether a replica may lack the row with this stamp of presence.
    func excuses(_ key: ByteString, _ presence: Stamp) -> Bool { hasEnded(key, presence) || isContested(key, presence) }

    func excuses(_ row: Row) -> Bool { excuses(row.key, row.presence.stamp) }
}
