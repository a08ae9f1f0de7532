package import ACSAPIValues
public import protocol Foundation.LocalizedError
internal import ACSReplication
package import ACSStore

/// An error of a ``Node``. Its description is one sentence for a log, and ``code`` tells the kind:
///
/// ```swift
/// do { try await products.create(tea) } catch let error where error.code == .alreadyExists {}
/// ```
public struct NodeError: LocalizedError, Sendable, CustomStringConvertible {
    /// The kind of an error. Later versions may add codes.
    public struct Code: Hashable, Sendable, CustomStringConvertible {
        /// The name of the code.
        public let description: String

        private init(_ name: String) { description = name }

        /// The configuration has faults, or does not declare the collection.
        public static let configuration: Code = Code("configuration")
        /// The node could not start, or its transport has failed.
        public static let cannotRun: Code = Code("cannotRun")
        /// The node has not started, has stopped, or catches up with the cluster. See ``Node/waitUntilReady()``.
        public static let notReady: Code = Code("notReady")
        /// The node is overloaded, or waits for something. Try again later.
        public static let unavailable: Code = Code("unavailable")
        /// A record, a condition or a cursor breaks the rules of the declaration. See ``NodeError/faults``.
        public static let invalid: Code = Code("invalid")
        /// No record has the id, or no replica has the name.
        public static let notFound: Code = Code("notFound")
        /// A record has the id already.
        public static let alreadyExists: Code = Code("alreadyExists")
        /// The record is missing, or has another version than the write wants.
        public static let versionMismatch: Code = Code("versionMismatch")
        /// A put without `ifVersion` would change a counter of an existing record.
        public static let versionRequired: Code = Code("versionRequired")
        /// A stored record does not fit the Swift type. If an update throws this after its write, that is done.
        public static let undecodable: Code = Code("undecodable")
        /// A batch has too many writes or bytes.
        public static let tooLarge: Code = Code("tooLarge")
        /// A query took longer than `node.database.query_timeout`. The description names the remedy.
        public static let slowQuery: Code = Code("slowQuery")
        /// The write is done, and goes on spreading. But too few replicas have confirmed it within 5 s.
        public static let tooFewReplicas: Code = Code("tooFewReplicas")
        /// After 2 s the node still lacks a write of the token, or after 5 s it is still catching up.
        public static let behindToken: Code = Code("behindToken")
        /// The token is garbled, of another cluster, or of a node that has left.
        public static let unusableToken: Code = Code("unusableToken")
        /// The disk is full or has failed. A write may still appear later.
        public static let storage: Code = Code("storage")
        /// The command would lose data, or the cluster cannot follow it in its present state. Nothing has changed.
        public static let refused: Code = Code("refused")
        /// A set or a counter of the record has no room for the write. The description names the remedy.
        public static let full: Code = Code("full")
        /// The history of this node does not reach back to the time of an undo.
        public static let beyondHistory: Code = Code("beyondHistory")
        /// The calling task was cancelled.
        public static let cancelled: Code = Code("cancelled")
    }

    /// One broken rule.
    public struct Fault: Hashable, Sendable {
        /// The field, such as `price`. Empty for a fault of the whole record or query.
        public let field: String
        /// Such as `expected number >= 0`.
        public let message: String
    }

    /// The kind of the error.
    public let code: Code
    /// One sentence. It has no value of a field.
    public private(set) var description: String
    /// For a batch: the index of the first write that has failed.
    public private(set) var batchIndex: Int?
    /// For a write that has missed its concern: the replicas that have confirmed it. With ``Code/alreadyExists``,
    /// ``Code/notFound`` or ``Code/versionMismatch`` they have confirmed the state that the write has met.
    public private(set) var tooFewReplicaCount: Int?
    /// The faults with their places in a request of the REST API.
    package private(set) var requestFaults: [RequestFault] = []
    /// The cause, if it is one of the store.
    package private(set) var storeError: StoreError?
    /// What a refused command would lose.
    package private(set) var losses: [Loss] = []

    /// The description.
    public var errorDescription: String? { description }

    /// For ``Code/invalid``: all broken rules, up to 100.
    public var faults: [Fault] {
        requestFaults.map {
            Fault(field: String($0.location.drop { $0 != "." }.dropFirst().prefix { $0 != ":" }), message: $0.message)
        }
    }

    /// Takes the sentence as it is.
    package init(_ code: Code, _ description: String) { (self.code, self.description) = (code, description) }

    /// `faults` is not empty.
    package init(faults list: [RequestFault], code: Code = .invalid) {
        self.init(code, "")
        requestFaults = list
        description = faults.map { $0.field.isEmpty ? $0.message : "\($0.field): \($0.message)" }.joined(
            separator: "; ")
    }

    /// `losses` is not empty.
    init(losses: [Loss]) {
        self.init(.refused, losses.map(\.message).joined(separator: "; "))
        self.losses = losses
    }

    init(_ error: StoreError) {
        let code: Code =
            switch error {
            case .closed: .notReady
            case .overloaded, .busy, .tableChanges: .unavailable
            case .beyondHistory: .beyondHistory
            default: .storage
            }
        self.init(code, error.description)
        storeError = error
    }

    init(_ failure: SyncToken.Failure) {
        let found = failure == .otherCluster ? "one of another cluster" : "one that no node has issued"
        let message = "expected a sync token of this cluster, found \(found); go on without it"
        self.init(faults: [RequestFault(message: message, location: "header.Sync-Token")], code: .unusableToken)
    }

    init(notReady readiness: NodeReadiness) {
        self.init(.notReady, (readiness == .ready ? .starting : readiness).message)
    }

    func inBatch(at index: Int) -> NodeError {
        var error = self
        (error.batchIndex, error.description) = (index, "write \(index): \(description)")
        return error
    }

    func unconfirmed(replicaCount: Int) -> NodeError {
        var error: NodeError = self
        error.tooFewReplicaCount = replicaCount
        error.description += "; replicas that have confirmed it: \(replicaCount)"
        return error
    }

    static func tooFewReplicas(_ count: Int) -> NodeError {
        NodeError(.tooFewReplicas, "the write is done").unconfirmed(replicaCount: count)
    }

    static let noSuchRecord: NodeError = NodeError(.notFound, "record not found")
    static let otherVersion: NodeError = NodeError(.versionMismatch, "the record is missing, or has another version")
    static let cancelled: NodeError = NodeError(.cancelled, "the task was cancelled")

    /// The wait for a token has timed out.
    package static let behindToken: NodeError = NodeError(
        .behindToken, "this node does not have the writes of the Sync-Token yet")

    /// The same, and waiting longer will not help.
    package static let outdatedToken: NodeError = NodeError(
        .unusableToken,
        "the Sync-Token names a node that has left, and nothing shows whether its writes are here; go on without it")
}
