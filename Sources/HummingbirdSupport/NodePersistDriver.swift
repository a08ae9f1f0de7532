internal import ACSAPIValues
internal import ACSNodeConfiguration
internal import ACSOperations
internal import ACSReplicatedData
internal import ACSReplication
public import AutoClusterSyncNode
internal import Foundation
public import Hummingbird

extension Node.Declaration {
    /// The collection of a ``NodePersistDriver``. No route can read or write it.
    ///
    /// - Parameter concern: with `.majority`, a value survives the loss of the node that has taken it. A node that
    ///   reaches no majority throws `tooFewReplicas` then.
    public static func persist(concern: Node.WriteConcern? = nil) -> Node.Declaration {
        Node.Declaration(fields: ["value": .json], expires: .never, concern: concern, access: (read: [], write: []))
    }
}

/// Hummingbird's store for sessions and other values by key, shared by all nodes of a cluster.
///
/// A value has at most 64 KiB as JSON. Of two writes to a key at once the later one stays, and `create` sees only the
/// keys that this node has. Keys are stored as their SHA-256, so the database and its backups show no session's id.
public struct NodePersistDriver: PersistDriver {
    private struct Item<Value: Codable & Sendable>: Codable {
        let id: String
        let value: Value
    }

    private let node: Node
    private let name: String

    /// Throws a `NodeError` unless the node declares `collection` as `.persist()` does.
    public init(_ node: Node, collection: String = "sessions") throws(NodeError) {
        (self.node, name) = (node, collection)
        let declared: CollectionDeclaration? = node.configuration.collections.first { $0.name == collection }
        // Whoever can write the collection can forge a login.
        guard let declared, declared.timeToLive != nil,
            declared.fields.contains(where: { $0.name == "value" && $0.type == .json }),
            CollectionDeclaration.Verb.allCases.map(declared.access).allSatisfy({ !$0.isPublic && !$0.followsServer })
        else {
            throw NodeError(
                .configuration,
                "declare the collection \(collection.debugDescription) as .persist(), or in YAML as "
                    + "{fields: {value: json}, ttl: never, access: {read: [], write: []}}")
        }
    }

    /// Throws `PersistError.duplicate` if this node has the key.
    public func create<Value: Codable & Sendable>(key: String, value: Value, expires: Duration?) async throws {
        var batch: Node.Batch = Node.Batch()
        try batch.create(Item(id: Self.id(key), value: value), in: items(), expires: expires.map(Node.Expiry.after))
        try await write(batch)
    }

    /// Without `expires`, a value keeps the expiry that it has.
    public func set<Value: Codable & Sendable>(key: String, value: Value, expires: Duration?) async throws {
        var batch: Node.Batch = Node.Batch()
        let expiry: Node.Expiry = expires.map(Node.Expiry.after) ?? .unchanged
        // A put would leave an equal value alone, and an earlier one of another node would then win.
        let items: RecordCollection<Item<Value>> = try items()
        try batch.upsert(Self.id(key), in: items, set: ["value": value], expires: expiry)
        try await write(batch)
    }

    /// Throws `PersistError.invalidConversion` if the value is of another type.
    public func get<Value: Codable & Sendable>(key: String, as type: Value.Type) async throws -> Value? {
        try await getWithTTL(key: key, as: type)?.object
    }

    /// The same with the time that the value has left.
    public func getWithTTL<Value: Codable & Sendable>(key: String, as type: Value.Type) async throws
        -> (object: Value, ttl: Duration?)?
    {
        let items: RecordCollection<Item<Value>> = try items()
        do throws(NodeError) {
            guard let entry = try await items.entry(Self.id(key)) else { return nil }
            let now: Double = Double(node.clock.milliseconds) / 1_000
            return (entry.record.value, entry.expiresAt.map { .seconds(max($0.timeIntervalSince1970 - now, 0)) })
        } catch {
            throw error.code == .undecodable ? PersistError.invalidConversion : error
        }
    }

    /// A missing key is no error.
    public func remove(key: String) async throws {
        let items: RecordCollection<Item<Bool>> = try items()
        try await items.delete(Self.id(key))
    }

    private func items<Value>() throws(NodeError) -> RecordCollection<Item<Value>> { try node.collection(name) }

    /// A batch decodes no answer.
    private func write(_ batch: Node.Batch) async throws {
        do throws(NodeError) { try await node.write(batch) } catch {
            throw error.code == .alreadyExists ? PersistError.duplicate : error
        }
    }

    private static func id(_ key: String) -> String {
        SHA256.hash(Array(key.utf8)).map { String($0 >> 4, radix: 16) + String($0 & 15, radix: 16) }.joined()
    }
}
