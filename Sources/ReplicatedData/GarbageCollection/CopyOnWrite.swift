/// Keeps a value on the heap, so that a copy of it costs one reference. A change copies the value only if it is shared.
struct CopyOnWrite<Value: Hashable & Sendable>: Hashable, Sendable {
    /// `@unchecked Sendable`: only its single owner changes a box.
    private final class Box: @unchecked Sendable {
        @exclusivity(unchecked) var value: Value

        init(_ value: Value) { self.value = value }
    }

    private var box: Box

    init(_ value: Value) { box = Box(value) }

    var value: Value {
        @inline(__always) _read { yield box.value }
        @inline(__always) _modify {
            if !isKnownUniquelyReferenced(&box) { box = Box(box.value) }
            yield &box.value
        }
    }

    /// Whether neither has changed since one was copied from the other.
    func isIdentical(to other: Self) -> Bool { box === other.box }

    static func == (left: Self, right: Self) -> Bool { left.isIdentical(to: right) || left.value == right.value }

    func hash(into hasher: inout Hasher) { hasher.combine(value) }
}
