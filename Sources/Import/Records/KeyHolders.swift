internal import ACSAPIValues
internal import ACSCommands
internal import ACSNodeConfiguration
internal import ACSStore
internal import AutoClusterSyncNode
package import NIOCore

/// The stored records that have the key of a file's row, and an id that the file lacks. `--replace` keeps such a record for
/// a row without an id, and deletes it before it creates a row with another id. All of it lies in temporary files.
package struct KeyHolders {
    /// The ids of the records whose key goes to a row with another id.
    let displaced: ScratchSet

    private let keys: FileKeys
    private let fileIDs: ScratchSet
    /// Those of `fileIDs` that are stored.
    private let storedIDs: ScratchSet
    /// The ids by key.
    private let holders: ScratchMap
    private var splitter = LineSplitter()

    /// `file` was read to its end. `nil`: the collection has no key.
    package init?(for file: CollectionFile) throws {
        guard let keys = file.keys else { return nil }
        self.keys = keys
        fileIDs = file.ids
        displaced = try ScratchSet()
        storedIDs = try ScratchSet()
        holders = try ScratchMap()
    }

    /// Takes the next piece of the collection's export.
    package mutating func add(_ piece: ByteBuffer) throws {
        for line in splitter.lines(endingIn: piece) {
            guard case .object(let record)? = try? JSONValue(parsing: line, maximumValueCount: .max),
                let id = record.string("id")
            else { throw CommandFailure("a line of the export cannot be read") }
            if try fileIDs.contains(id) {
                _ = try storedIDs.insert(id)
            } else if let key = keys.declaration.derivedID(of: record), let hasOwnID = try keys.hasOwnID(key) {
                try holders.insert(id, at: key)
                if hasOwnID { _ = try displaced.insert(id) }
            }
        }
    }

    /// The id of another record with the key of a row, unless the row's own id is stored.
    func holder(of key: String, inPlaceOf id: String) throws -> String? {
        guard let holder = try holders.texts(at: key, limit: 1).first, try !storedIDs.contains(id) else { return nil }
        return holder
    }
}
