/// One value for each bucket of a `HashTree`. The 256 values below one top sum take memory only once one of them is set,
/// so an empty tree costs nothing to make.
///
/// The accessors are inlinable, since the store uses them for every row.
@usableFromInline package struct BucketArray<Element> {
    @usableFromInline let initial: Element
    @usableFromInline var tops = [[Element]](repeating: [], count: HashTree.fanOut)

    /// Every bucket begins with `initial`.
    package init(repeating initial: Element) { self.initial = initial }

    /// The value of a bucket. Changes are made in place.
    @inlinable package subscript(bucket: UInt16) -> Element {
        get {
            let top = Int(bucket >> 8)
            return tops[top].isEmpty ? initial : tops[top][Int(bucket & 0xff)]
        }
        _modify {
            let top = Int(bucket >> 8)
            if tops[top].isEmpty { tops[top] = Array(repeating: initial, count: tops.count) }
            yield &tops[top][Int(bucket & 0xff)]
        }
    }
}

extension BucketArray: Sendable where Element: Sendable {}
