/// A last-writer-wins register: a value and the stamp of its write.
package struct Register<Value: ReplicatedValue>: Hashable, Sendable {
    package let value: Value
    /// When and by which node it was written.
    package let stamp: Stamp

    package init(_ value: Value, _ stamp: Stamp) {
        self.value = value
        self.stamp = stamp
    }

    /// Compares the stamps first, since they tell most registers apart.
    package static func == (left: Self, right: Self) -> Bool {
        left.stamp == right.stamp && left.value == right.value
    }

    /// The later of the two. With equal stamps the greater value wins, so that every node chooses the same one.
    /// Commutative, associative and idempotent.
    package func merged(with other: Self) -> Self {
        if stamp != other.stamp { return stamp > other.stamp ? self : other }
        return value.precedes(other.value) ? other : self
    }
}

/// A value with a total order that is the same on every node.
package protocol ReplicatedValue: Hashable, Sendable {
    /// Whether this value comes before the other one.
    func precedes(_ other: Self) -> Bool
}

extension ByteString: ReplicatedValue {
    /// Orders by bytes.
    package func precedes(_ other: Self) -> Bool { self < other }
}

extension Bool: ReplicatedValue {
    /// `false` comes first.
    package func precedes(_ other: Self) -> Bool { !self && other }
}
