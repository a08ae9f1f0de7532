package import ACSReplicatedData

extension ReadLimit {
    /// A limit of this many rows and bytes.
    package init(rows: Int, bytes: Int) {
        self.init()
        (maxRows, maxBytes) = (rows, bytes)
    }

    /// No limit.
    package static var all: ReadLimit { ReadLimit(rows: .max, bytes: .max) }
}
