internal import ACSReplicatedData
internal import Transport

/// The tills and the office's clerk in `ShopStudy`. Each reads and writes only on the node of its own site.
final class ShopClients {
    /// What a till does in one request.
    enum Errand: CaseIterable {
        case sale, door, login, renewal, order
    }

    private static let products: Range<Int> = 0..<3
    static let customers: RowKey = key("customers")
    private static let payment: ArraySlice<UInt8> = ArraySlice("payment".utf8)
    private static let sessionMilliseconds: Int64 = 2 * ShopStudy.dayMilliseconds

    var ledger = ShopLedger()
    var day: Int = 0
    private(set) var writeCount: Int = 0
    private(set) var refusalCount: Int = 0
    private let world: World
    /// The latest sessions of each shop.
    private var sessions: [Int: [String]] = [:]
    /// The renewals of each shop since its last delivery.
    private var renewals: [Int: [(key: RowKey, entry: ShopLedger.Entry)]] = [:]

    init(_ world: World) { self.world = world }

    /// Creates the counters and the set.
    func stock() {
        for key in Self.products.map({ Self.key("product-\($0)") }) + [Self.customers] {
            send(RecordWrite(.create, key), [], on: ShopStudy.office)
        }
    }

    func run(_ errand: Errand, in shop: Int) {
        guard world.isServing(shop) else { return noteRefusal("it does not serve", on: shop) }
        switch errand {
        case .sale: sell(in: shop)
        case .door: openDoor(of: shop)
        case .login: logIn(at: shop)
        case .renewal: renewOrLogOut(at: shop)
        case .order: orderOrPay(in: shop)
        }
    }

    /// The clerk deletes some orders, paid or not. Their shops then use the ids again.
    func deleteOrders() {
        for shop in ShopStudy.shops where world.chance(0.4) {
            let key: RowKey = Self.key("order-\(shop)")
            guard let order = read(key, on: ShopStudy.office) else { continue }
            let name = String(decoding: order[Things.text].bytes, as: UTF8.self)
            send(RecordWrite(.delete, key), [.value(name, until: .min)], on: ShopStudy.office)
        }
    }

    /// See `ShopLedger.noteDelivery`. No sweep waits for an evicted shop, so its renewals may be rescued instead.
    func noteDelivery(from shop: Int, through day: Int, wasEvicted: Bool) {
        for (key, entry) in renewals[shop] ?? [] where wasEvicted && world.nodes[shop].replica.rescued(key) != nil {
            entry.isPromised = false
        }
        renewals[shop]?.removeAll { $0.entry.day <= day }
        ledger.noteDelivery(from: shop, through: day)
    }

    /// The promises that the office's living records break.
    func judge(_ living: [UserRecord]) -> [String] {
        let texts: [FieldValue] = living.flatMap { [$0[Things.text], $0[Self.payment]] }.filter { $0 != .null }
        let visible: [String] = texts.map { String(decoding: $0.bytes, as: UTF8.self) } + present(on: ShopStudy.office)
        ledger.noteDelivery(from: ShopStudy.office, through: day)
        var faults: [String] = ledger.judge(visible: Set(visible), at: world.trueMilliseconds)
        for product in Self.products {
            let record: UserRecord? = read(Self.key("product-\(product)"), on: ShopStudy.office)
            faults += ledger.judge(total: record?[Things.count].count ?? 0, of: product)
        }
        return faults
    }

    private func sell(in shop: Int) {
        let product: Int = world.pick(Self.products)
        let amount = Int64(world.pick(1..<1_000))
        var write = RecordWrite(.patch, Self.key("product-\(product)"))
        write.changes.operations.append((Things.count, .add(amount, within: .min ... .max)))
        send(write, [.sale(product: product, amount: amount)], on: shop)
    }

    /// A stranger comes, and perhaps the shop's regular. Some of the shop's other customers go.
    private func openDoor(of shop: Int) {
        let prefix: String = "customer-\(shop)-"
        let inside: [String] = present(on: shop).filter { $0.hasPrefix(prefix) }
        let going: [String] = inside.filter { _ in world.chance(0.6) }
        var coming: [String] = [prefix + String(writeCount)]
        if !inside.contains(prefix + "regular"), world.chance(0.2) { coming.append(prefix + "regular") }
        var write = RecordWrite(.patch, Self.customers)
        write.changes.operations.append((Things.tags, .edit(adding: StringSet(coming), removing: StringSet(going))))
        let arrivals: [ShopLedger.Claim] = coming.map { .value($0, until: .max) }
        send(write, arrivals + going.map { .value($0, until: .min) }, on: shop)
    }

    private func logIn(at shop: Int) {
        let name: String = "session-\(shop)-\(writeCount)"
        sessions[shop] = Array(sessions[shop, default: []].suffix(4)) + [name]
        extend(name, by: RecordWrite(.create, Self.key(name), [(Things.text, FieldValue(.string(name)))]), in: shop)
    }

    private func renewOrLogOut(at shop: Int) {
        let living: [String] = sessions[shop, default: []].filter { read(Self.key($0), on: shop) != nil }
        guard let name = living.randomElement(using: &world.generator) else { return }
        let key: RowKey = Self.key(name)
        if world.chance(0.2) {
            send(RecordWrite(.delete, key), [.value(name, until: .min)], on: shop)
        } else {
            let entry: ShopLedger.Entry = extend(name, by: RecordWrite(.patch, key), in: shop)
            renewals[shop, default: []].append((key, entry))
        }
    }

    @discardableResult
    private func extend(_ session: String, by write: RecordWrite, in shop: Int) -> ShopLedger.Entry {
        var write: RecordWrite = write
        write.timeToLive = .milliseconds(Self.sessionMilliseconds)
        return send(write, [.value(session, until: world.trueMilliseconds + Self.sessionMilliseconds)], on: shop)
    }

    /// A payment names its order, so it shows as a returned value if it gets into the next order with that id.
    private func orderOrPay(in shop: Int) {
        let key: RowKey = Self.key("order-\(shop)")
        if let order = read(key, on: shop) {
            guard order[Self.payment] == .null else { return }
            send(RecordWrite(.patch, key, [(Self.payment, order[Things.text])]), [], on: shop)
        } else {
            let name: String = "order-\(shop)-\(writeCount)"
            let write = RecordWrite(.create, key, [(Things.text, FieldValue(.string(name)))])
            send(write, [.value(name, until: .max)], on: shop)
        }
    }

    @discardableResult
    private func send(_ write: RecordWrite, _ claims: [ShopLedger.Claim], on site: Int) -> ShopLedger.Entry {
        let entry = ShopLedger.Entry(claims, site: site, day: day)
        ledger.add(entry)
        writeCount += 1
        world.say("\(world.nodes[site].name) is asked to \(write.action) \(write.key.text): \(claims)")
        let isSale: Bool = claims.contains { if case .sale = $0 { true } else { false } }
        world.write(write, keyedFor: isSale ? ShopStudy.dayMilliseconds : nil, on: site) { [unowned self] outcome in
            switch outcome {
            case .written: entry.isPromised = true
            // A delete has arrived since the client's read, so 404 is the right answer.
            case .refused(let row?) where row.header.isDeleted && write.action != .create: break
            default: noteRefusal("\(write.action) of \(write.key.text)", on: site)
            }
        }
        return entry
    }

    private func noteRefusal(_ reason: String, on site: Int) {
        refusalCount += 1
        world.say("REFUSED by \(world.nodes[site].name): \(reason)")
    }

    /// The record, unless it expires before a write could reach it.
    private func read(_ key: RowKey, on site: Int) -> UserRecord? {
        let record: UserRecord? = world.nodes[site].replica.read(key.text)?.row?.record
        return record?.isAlive(at: world.trueMilliseconds + 200) == true ? record : nil
    }

    private func present(on site: Int) -> [String] {
        guard let record = read(Self.customers, on: site), let set = StringSet(record[Things.tags]) else { return [] }
        return set.elements.map { String(decoding: $0, as: UTF8.self) }.sorted()
    }

    private static func key(_ id: String) -> RowKey { Things.key(ByteString("\(Things.name)/\(id)")) }
}
