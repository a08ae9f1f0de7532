/// The shape of a JSON value of any size, as far as it shows where the records are.
struct JSONOutline {
    enum Kind {
        case object
        /// An array that begins with an object.
        case list
        case emptyList
        /// An array that begins with anything else.
        case values
        case other
    }

    /// A value that holds records: a list, or an object with a member for each.
    struct Place {
        /// The names that lead to it.
        let path: [String]
        let outline: JSONOutline
    }

    private static let maxDepth: Int = 4
    /// The look-ahead gives up on a value with more levels. Records have far fewer, but an ignored member need not.
    private static let maxSkippedDepth: Int = 10_000
    /// Beyond these, only lists and the member with the collection's name are kept.
    private static let keptCount: Int = 32
    private static let maxKeptCount: Int = 256

    let name: String
    private(set) var kind: Kind = .other
    /// The offset behind the opening bracket.
    let start: Int
    /// Those of an object, or of the first object in a list. The counts include the members that are not kept.
    private(set) var members: [JSONOutline] = []
    private var counts: (all: Int, wanted: Int, objects: Int, lists: Int) = (0, 0, 0, 0)
    /// Whether a node has written the object.
    private(set) var isOfExport: Bool = false

    /// Reads past the next value. `nil`: it is cut off, or is no JSON. The caller's parser can tell more.
    init?(_ input: TextInput, names: FieldNames, name: String = "", depth: Int = 0) throws {
        guard let first = try input.skipJSONFiller() else { return nil }
        (self.name, start) = (name, input.offset + 1)
        if first == UInt8(ascii: "{") { kind = .object }
        if kind == .object, depth < Self.maxDepth {
            guard try readMembers(input, names, depth: depth + 1) else { return nil }
        } else if first == UInt8(ascii: "["), depth < Self.maxDepth {
            try input.skip(to: start)
            let next: UInt8? = try input.skipJSONFiller()
            kind = next == UInt8(ascii: "{") ? .list : next == UInt8(ascii: "]") ? .emptyList : .values
            guard try kind != .list || readMembers(input, names, depth: Self.maxDepth), try Self.skip(input, open: 1)
            else {
                return nil
            }
        } else {
            guard try Self.skip(input, open: 0) else { return nil }
        }
    }

    /// The records in a file that is this one object: those with the collection's name, or else the only ones. `nil`: the
    /// object is a record itself.
    func records(for names: FieldNames) throws(RecordFault) -> Place? {
        var levels: [[Place]] = [members.map { Place(path: [$0.name], outline: $0) }]
        while let last = levels.last, !last.isEmpty, !isKeyed {
            levels.append(
                last.filter { $0.outline.kind == .object && !$0.outline.isKeyed }.flatMap { place in
                    place.outline.members.map { Place(path: place.path + [$0.name], outline: $0) }
                })
        }
        let named: Place? = levels.joined().first { place in
            let value: JSONOutline = place.outline
            return names.isList(value.name)
                && (value.kind == .list || value.hasOnlyObjects || value.kind == .emptyList && place.path.count == 1)
        }
        let lists: [[Place]] = levels.map { $0.filter { $0.outline.kind == .list } }
        let keyed: [[Place]] = [[Place(path: [], outline: self)]] + levels
        let candidates: [Place] =
            named.map { [$0] }
            ?? (lists + keyed.map { $0.filter(\.outline.isKeyed) }).first { !$0.isEmpty } ?? []
        guard let place = candidates.first, !isOfExport else { return nil }
        guard candidates.count == 1 else {
            if 2 * counts.wanted >= counts.all || candidates.allSatisfy({ isRecord(besides: $0, names) }) { return nil }
            let all: String = RecordFault.quoteEach(candidates.map { $0.path.joined(separator: ".") })
            throw RecordFault(
                "the file has the \(place.outline.kind == .list ? "arrays" : "objects") \(all). Name the collection like "
                    + "one of them with --collection, or pick one, as with \(JQCommand.picking(place.path)). "
                    + "For a single record, use jq '[.]'")
        }
        return isRecord(besides: place, names) ? nil : place
    }

    /// The path of the array in this object that is most likely to be meant as its records.
    func likelyArray(for names: FieldNames) -> [String]? {
        let arrays: [JSONOutline] = members.filter { $0.kind == .list || $0.kind == .values }
        if let array = arrays.first(where: { names.isList($0.name) }) ?? arrays.first { return [array.name] }
        for member in members where member.kind == .object {
            if let path = member.likelyArray(for: names) { return [member.name] + path }
        }
        return nil
    }

    /// The records in one of several objects, if those are the pages of a list. Usually each is a record.
    func page(for names: FieldNames, isJSONLines: Bool) -> Place? {
        guard let list = members.first(where: { names.isList($0.name) }), list.kind == .list || list.kind == .emptyList,
            !isOfExport
        else { return nil }
        let hasOnlyLists: Bool = counts.lists == counts.all
        let isPage: Bool =
            if let isWanted = names.isWanted {
                (hasOnlyLists || counts.wanted == 0) && (!isWanted(list.name) || list.has(list.name))
            } else {
                hasOnlyLists && !isJSONLines
            }
        return isPage ? Place(path: [list.name], outline: list) : nil
    }

    private var hasOnlyObjects: Bool { kind == .object && counts.all > 0 && counts.objects == counts.all }

    /// Whether the members look alike, as in `{"u1": {"name": "Ann"}, "u2": {"name": "Bob"}}`.
    private var isKeyed: Bool {
        hasOnlyObjects && members.dropFirst().contains { $0.members.contains { members[0].has($0.name) } }
    }

    private func has(_ name: String) -> Bool { members.contains { $0.name == name } }

    /// Whether this object fits the collection better than the first record of `place`. Without a declaration, only the root
    /// of a tree does.
    private func isRecord(besides place: Place, _ names: FieldNames) -> Bool {
        let inner: JSONOutline = place.outline.kind == .object ? place.outline.members[0] : place.outline
        guard let isWanted = names.isWanted else {
            return counts.all > 1 && members.allSatisfy { inner.has($0.name) || FieldNames.key($0.name) == "id" }
        }
        let lacksOnlyPlace: Bool = counts.wanted == counts.all - 1 && has("id") && !names.isList(place.outline.name)
        return counts.all > 1 && counts.wanted == counts.all
            || counts.wanted > inner.counts.wanted
                && (inner.counts.wanted < inner.counts.all || lacksOnlyPlace
                    || isWanted(place.path.first ?? inner.name))
    }

    /// Reads from an opening brace to the closing one.
    private mutating func readMembers(_ input: TextInput, _ names: FieldNames, depth: Int) throws -> Bool {
        try input.skip(to: input.offset + 1)
        while try input.skipJSONFiller() != UInt8(ascii: "}") {
            guard let name = try input.takeJSONName() else { return false }
            let isKept: Bool = counts.all < Self.keptCount || counts.all < Self.maxKeptCount && names.isList(name)
            let isList: Bool = try input.skipJSONFiller() == UInt8(ascii: "[")
            guard
                let member = try Self(input, names: names, name: name, depth: isKept || isList ? depth : Self.maxDepth)
            else { return false }
            if isKept || member.kind == .list && members.count < Self.maxKeptCount { members.append(member) }
            if counts.all < Self.maxKeptCount, names.isWanted?(name) == true { counts.wanted += 1 }
            if member.kind == .object { counts.objects += 1 }
            if member.kind == .list || member.kind == .emptyList { counts.lists += 1 }
            if ColumnNames.isOfExport(name) { isOfExport = true }
            counts.all += 1
        }
        try input.skip(to: input.offset + 1)
        return true
    }

    /// Reads to the end of a value, of which `open` brackets are read already. An array or an object may have any length,
    /// but no single value in it.
    private static func skip(_ input: TextInput, open: Int) throws -> Bool {
        enum State { case plain, string, escape, comment }
        var (depth, state): (Int, State) = (open, .plain)
        // The offset at which the last inner value has ended, and whether a number or a word has begun since.
        var (lastEnd, isInValue): (Int, Bool) = (input.offset, false)
        while depth <= maxSkippedDepth, case let window = try input.window(), !window.isEmpty {
            let base: Int = input.offset - window.startIndex
            for index in window.indices {
                var end: Int?
                switch (state, window[index]) {
                case (.escape, _), (.plain, .quote): state = .string
                case (.string, UInt8(ascii: "\\")): state = .escape
                case (.string, .quote): (state, end) = (.plain, index + 1)
                case (.string, .lineFeed), (.string, .carriageReturn): return false
                case (.comment, .lineFeed), (.comment, .carriageReturn): state = .plain
                case (.plain, UInt8(ascii: "#")), (.plain, UInt8(ascii: "/")): state = .comment
                case (.plain, UInt8(ascii: "{")), (.plain, UInt8(ascii: "[")): depth += 1
                case (.plain, UInt8(ascii: "}")), (.plain, UInt8(ascii: "]")):
                    (end, depth) = (depth == 0 ? index : index + 1, max(0, depth - 1))
                case (.plain, UInt8(ascii: ",")): end = index
                case (.plain, UInt8(ascii: "0")...UInt8(ascii: "z")): isInValue = true
                default: break
                }
                guard let end else { continue }
                if isInValue || end > index { (lastEnd, isInValue) = (base + end, false) }
                guard depth == 0 else { continue }
                input.advance(to: end)
                return true
            }
            input.advance(to: window.endIndex)
            try input.checkSkipped(since: lastEnd, "a JSON value, with the space around it,")
        }
        return false
    }
}
