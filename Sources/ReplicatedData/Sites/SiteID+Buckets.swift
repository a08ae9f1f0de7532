extension SiteID {
    /// The sixteenth of a `HashTree` that has the rows of this site. They meet few rows of other sites there.
    package var buckets: ClosedRange<UInt16> {
        let first = UInt16(rawValue >> 60) << 12
        return first...(first | 0xfff)
    }

    /// Moves the hash of a key into `buckets`.
    func confining(_ keyHash: UInt64) -> UInt64 { UInt64(buckets.lowerBound) << 48 | keyHash >> 4 }
}
