package import ACSReplication

extension WalkLimit {
    /// A limit of this many rows and bytes.
    package init(rows: Int, bytes: Int) {
        self.init()
        (maxRows, maxBytes) = (rows, bytes)
    }

    /// No limit.
    package static var all: WalkLimit { WalkLimit(rows: .max, bytes: .max) }
}
