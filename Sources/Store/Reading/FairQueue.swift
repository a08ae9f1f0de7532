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

    func count(of caller: Int) -> Int { elements[caller]?.count ?? 0 }

    func hasCaller(where isAdmitted: (Int) -> Bool) -> Bool { turns.contains(where: isAdmitted) }

    /// The next element of the admitted caller with the least `usage`. Among equal callers, the one whose turn is due.
    mutating func popFirst(usage: [Int: Duration] = [:], where isAdmitted: (Int) -> Bool) -> (
        element: Element, caller: Int
    )? {
        guard var place = turns.firstIndex(where: isAdmitted) else { return nil }
        for other in (place + 1)..<min(turns.count, place + (usage.isEmpty ? 1 : Self.maxCompared)) {
            let hasLess: Bool = usage[turns[other], default: .zero] < usage[turns[place], default: .zero]
            if hasLess, isAdmitted(turns[other]) { place = other }
        }
        let caller: Int = turns.remove(at: place)
        let element: Element? = elements[caller]?.popFirst()
        if elements[caller]?.isEmpty == true { elements[caller] = nil } else { turns.append(caller) }
        count -= 1
        return element.map { ($0, caller) }
    }

    mutating func removeAll(where isRemoved: (Element) -> Bool) {
        var kept: FairQueue = FairQueue()
        for caller in turns {
            for element in elements[caller] ?? [] where !isRemoved(element) { kept.append(element, of: caller) }
        }
        self = kept
    }
}
