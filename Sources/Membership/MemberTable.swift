internal import Transport

/// The engine's record of another member.
struct MemberRecord: Sendable {
    var name: String
    var address: PeerAddress
    /// See `AliveBody.isMapped`.
    var isMapped: Bool
    /// The tags as received. `tags` and `nodeID` are decoded from it once, and not whenever members are listed.
    var meta: [UInt8]? {
        didSet { if meta != oldValue { (tags, nodeID) = Self.read(meta) } }
    }
    private(set) var tags: MemberTags
    private(set) var nodeID: NodeID?
    var versions: ProtocolVersions
    var incarnation: UInt32
    var status: MemberStatus = .alive
    /// It has answered a ping or a dial of this node.
    var isConfirmed = false
    /// Other members may not know it yet. Its join is then broadcast when it is confirmed.
    var isNews = true
    /// It has dialled this node.
    var hasDialled = false
    /// The list of another member has it alive, so that member has reached it.
    var isListed: Bool = false
    /// Pings that it left unanswered while unconfirmed.
    var unansweredPings = 0
    var lastSeen: EngineInstant?
    var statusChangedAt: EngineInstant
    /// When it arrived, as far as this node can tell: when it was confirmed, came back, or restarted.
    var cameAt: EngineInstant
    /// When the same node appeared with another name at another address. `nil` again once this member answers a later
    /// ping.
    var replacedAt: EngineInstant?
    /// Whether it holds the cluster's data.
    var isReplica: Bool {
        nodeID != nil && (tags.values[MemberTags.Key.channels] ?? "").utf8.contains(UInt8(ascii: "r"))
    }
    fileprivate(set) var list = MemberTable.List.plain
    fileprivate(set) var place = 0

    init(_ alive: AliveBody, versions: ProtocolVersions, at now: EngineInstant) {
        name = alive.node
        (address, isMapped) = (alive.address, alive.isMapped)
        meta = alive.meta
        (tags, nodeID) = Self.read(alive.meta)
        self.versions = versions
        incarnation = alive.incarnation
        statusChangedAt = now
        cameAt = now
    }

    private static func read(_ meta: [UInt8]?) -> (MemberTags, NodeID?) {
        let tags = MemberTags(meta: meta) ?? MemberTags()
        return (tags, tags.nodeID)
    }

    /// An alive message about the member.
    var alive: AliveBody {
        AliveBody(
            incarnation: incarnation, node: name, address: address, meta: meta, versions: versions.bytes,
            isMapped: isMapped)
    }

    var member: Member {
        Member(
            name: name, nodeID: nodeID, address: address, tags: tags,
            incarnation: incarnation, status: status, isConfirmed: isConfirmed, isReplaced: replacedAt != nil,
            lastSeen: lastSeen,
            statusChangedAt: statusChangedAt, versions: versions)
    }
}

/// All other members, found by name, or by address if they are living. Each is in exactly one list. A member keeps its
/// slot while it is known. Look-ups and moves between lists take constant time.
struct MemberTable: Sendable {
    /// The lists. The order within a list is arbitrary but follows from the seed.
    enum List: Int, Sendable, CaseIterable {
        /// Confirmed, alive or suspect, in probe order.
        case live
        /// Unconfirmed and waiting for a ping; a trusted source told of it.
        case vouched
        /// Unconfirmed and waiting for a ping; only an unknown peer told of it.
        case plain
        /// Unconfirmed, a ping is on its way.
        case checking
        /// Confirmed once, then failed or left.
        case retired
    }

    private var records: [MemberRecord?] = []
    private var freeSlots: [Int] = []
    private var slotByName: [String: Int] = [:]
    private var slotByLivingAddress: [PeerAddress: Int] = [:]
    private var lists: [[Int]] = List.allCases.map { _ in [] }
    /// Index in `live` of the next member to probe.
    private var cursor = 0

    /// Up to this many live members the probe order is never shuffled.
    let fixedOrderLimit: Int

    init(fixedOrderLimit: Int) { self.fixedOrderLimit = fixedOrderLimit }

    var count: Int { slotByName.count }
    var liveCount: Int { lists[List.live.rawValue].count }
    var unconfirmedCount: Int { self[.vouched].count + self[.plain].count + self[.checking].count }
    var hasWaiting: Bool { !self[.vouched].isEmpty || !self[.plain].isEmpty }

    func count(of status: MemberStatus) -> Int {
        switch status {
        case .alive, .suspect:
            // Unconfirmed members have the status alive.
            (lists[List.live.rawValue] + self[.vouched] + self[.plain] + self[.checking]).count {
                self[$0].status == status
            }
        case .failed, .left, .leaving: self[.retired].count { self[$0].status == status }
        }
    }

    /// Members with that status that were confirmed, now or before they failed or left.
    func confirmedCount(of status: MemberStatus) -> Int {
        switch status {
        case .alive, .suspect: self[.live].count { self[$0].status == status }
        case .failed, .left, .leaving: self[.retired].count { self[$0].status == status }
        }
    }

    subscript(list: List) -> [Int] { lists[list.rawValue] }

    /// The member in `slot`, which this table returned and which was not removed since. To change its list use
    /// `move`, for its address `setAddress`.
    subscript(slot: Int) -> MemberRecord {
        _read {
            guard let record = records[slot] else { preconditionFailure("slot \(slot) is empty") }
            yield record
        }
        _modify {
            // The slot is emptied first, so that the record changes in place and is not copied.
            guard var record = records[slot].take() else { preconditionFailure("slot \(slot) is empty") }
            defer { records[slot] = record }
            yield &record
        }
    }

    func slot(named name: String) -> Int? { slotByName[name] }

    /// The confirmed, living member at `address`.
    func livingSlot(at address: PeerAddress) -> Int? { slotByLivingAddress[address] }

    /// Marks every unconfirmed member so that its join is broadcast when it is confirmed.
    mutating func markUnconfirmedAsNews() {
        for list in [List.vouched, .plain, .checking] {
            for slot in self[list] where !self[slot].isNews { self[slot].isNews = true }
        }
    }

    /// Adds a member whose name is not in the table; returns its slot.
    mutating func insert(_ record: MemberRecord, in list: List, using generator: inout SeededGenerator) -> Int {
        precondition(slotByName[record.name] == nil, "\(record.name) is known already")
        let slot: Int
        if let free = freeSlots.popLast() {
            slot = free
            records[slot] = record
        } else {
            slot = records.count
            records.append(record)
        }
        slotByName[record.name] = slot
        enter(slot, list, using: &generator)
        return slot
    }

    mutating func move(_ slot: Int, to list: List, using generator: inout SeededGenerator) {
        guard self[slot].list != list else { return }
        leave(slot)
        enter(slot, list, using: &generator)
    }

    /// Changes a member's address.
    mutating func setAddress(_ slot: Int, _ address: PeerAddress) {
        let record = self[slot]
        guard record.address != address else { return }
        if record.list == .live { forgetAddress(of: slot) }
        self[slot].address = address
        if record.list == .live { slotByLivingAddress[address] = slot }
    }

    /// Removes a member and frees its slot.
    @discardableResult
    mutating func remove(_ slot: Int) -> MemberRecord {
        let record = self[slot]
        leave(slot)
        slotByName[record.name] = nil
        records[slot] = nil
        freeSlots.append(slot)
        return record
    }

    /// The next live member in probe order. A full round probes each member once. After it the order is shuffled (SWIM
    /// §4.3) if there are more than `fixedOrderLimit` members.
    mutating func nextToProbe(using generator: inout SeededGenerator) -> Int? {
        guard liveCount > 0 else { return nil }
        if cursor >= liveCount {
            cursor = 0
            if liveCount > fixedOrderLimit { shuffleLive(using: &generator) }
        }
        defer { cursor += 1 }
        return lists[List.live.rawValue][cursor]
    }

    /// Up to `count` different live members for which `isWanted` holds, chosen at random.
    func randomLive(
        _ count: Int, using generator: inout SeededGenerator, where isWanted: (MemberRecord) -> Bool
    ) -> [Int] {
        let live = self[.live]
        if live.count <= 4 * count + 8 {
            return Array(live.filter { isWanted(self[$0]) }.shuffled(using: &generator).prefix(count))
        }
        var chosen: [Int] = []
        // The number of draws is bounded, as in memberlist. If few members qualify, fewer than `count` may be found.
        for _ in 0..<(8 * count) where chosen.count < count {
            let slot = live[generator.index(below: live.count)]
            if !chosen.contains(slot), isWanted(self[slot]) { chosen.append(slot) }
        }
        return chosen
    }

    /// A random unconfirmed member that waits for its ping, a vouched one if there is any.
    func waiting(using generator: inout SeededGenerator) -> Int? {
        let candidates = self[.vouched].isEmpty ? self[.plain] : self[.vouched]
        return candidates.randomElement(using: &generator)
    }

    /// Slots of all members, sorted by name.
    var slotsByName: [Int] { slotByName.sorted { $0.key < $1.key }.map(\.value) }

    private mutating func shuffleLive(using generator: inout SeededGenerator) {
        lists[List.live.rawValue].shuffle(using: &generator)
        for index in 0..<liveCount { self[lists[List.live.rawValue][index]].place = index }
    }

    private mutating func enter(_ slot: Int, _ list: List, using generator: inout SeededGenerator) {
        let place = lists[list.rawValue].count
        lists[list.rawValue].append(slot)
        self[slot].list = list
        self[slot].place = place
        guard list == .live else { return }
        slotByLivingAddress[self[slot].address] = slot
        // The new member gets a random place among those not yet probed in this round (SWIM §4.3).
        let firstUnprobed = min(cursor, liveCount - 1)
        swapLive(firstUnprobed + generator.index(below: liveCount - firstUnprobed), liveCount - 1)
    }

    private mutating func leave(_ slot: Int) {
        let record = self[slot]
        var place = record.place
        if record.list == .live {
            forgetAddress(of: slot)
            if place < cursor {
                // Keep the probed members before the cursor and the others behind it.
                cursor -= 1
                swapLive(place, cursor)
                place = cursor
            }
        }
        let last = lists[record.list.rawValue].removeLast()
        if last != slot {
            lists[record.list.rawValue][place] = last
            self[last].place = place
        }
    }

    private mutating func forgetAddress(of slot: Int) {
        let address = self[slot].address
        if slotByLivingAddress[address] == slot { slotByLivingAddress[address] = nil }
    }

    private mutating func swapLive(_ first: Int, _ second: Int) {
        guard first != second else { return }
        lists[List.live.rawValue].swapAt(first, second)
        self[lists[List.live.rawValue][first]].place = first
        self[lists[List.live.rawValue][second]].place = second
    }
}
