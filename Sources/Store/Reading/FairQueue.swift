internal import DequeModule

/// A queue in which callers take turns. The elements of one caller keep their order.
struct FairQueue<Element> {
    /// `popFirst` compares so many callers, which bounds its time.
    private static var maxCompared: Int { 64 }

    private var turns: Deque<Int> = []
    private var elements: [Int: Deque<Element>] = [:]
    private(set) var count: Int = 0

    mutating func append(_ element: Element, of caller: Int) {
        if elements[caller] == nil { turns.append(caller) }
        elements[caller, default: []].append(element)
        count += 1
    }

    /// The next element of the caller with the least `usage`. Among equal callers, the one whose turn is due.
    mutating func popFirst(usage: [Int: Duration] = [:]) -> Element? {
        let places: Range<Int> = 0..<min(turns.count, usage.isEmpty ? 1 : Self.maxCompared)
        guard let place = places.min(by: { usage[turns[$0], default: .zero] < usage[turns[$1], default: .zero] })
        else { return nil }
        let caller: Int = turns.remove(at: place)
        let element: Element? = elements[caller]?.popFirst()
        if elements[caller]?.isEmpty == true { elements[caller] = nil } else { turns.append(caller) }
        count -= 1
        return element
    }

    mutating func removeAll(where isRemoved: (Element) -> Bool) {
        var kept: FairQueue = FairQueue()
        for caller in turns {
            for element in elements[caller] ?? [] where !isRemoved(element) { kept.append(element, of: caller) }
        }
        self = kept
    }
}
