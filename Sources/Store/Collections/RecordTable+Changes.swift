/// The queries of `ChangeReader`. Each begins with a search in an index, and sorts nothing.
extension RecordTable {
    /// The keys between ?1 and ?2.
    static let keysBetween: String =
        "SELECT extern_id FROM acs_records WHERE extern_id > ?1 AND extern_id < ?2 ORDER BY extern_id"

    /// Expiry, id and key of the records after the `ExpiryPlace` (?1, ?2), up to the time ?3, which is not before it. With
    /// one condition, SQLite would step through all records that expire in the same millisecond as that place.
    static let expiriesAfter: String = """
        \(expiries) presence_time = ?1 AND id > ?2
          UNION ALL \(expiries) presence_time > ?1 AND presence_time <= ?3 ORDER BY 1, 2
        """

    /// The same backwards, from that place itself down to the first record that is alive at the earlier time ?3.
    static let expiriesBackFrom: String = """
        \(expiries) presence_time = ?1 AND id <= ?2
          UNION ALL \(expiries) presence_time < ?1 AND presence_time > ?3 ORDER BY 1 DESC, 2 DESC
        """

    private static let expiries: String = "SELECT presence_time, id, extern_id FROM acs_records WHERE"
}
