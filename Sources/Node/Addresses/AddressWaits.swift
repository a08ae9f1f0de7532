internal import ACSRuntime
internal import Logging

/// Decides whether a missing address ends a start, and keeps the ones that the node waits for.
///
/// A machine may boot before its switch, its DHCP server or its name service. So a node that has run before goes on
/// without the address, and asks again each second. At a first start, a mistake in the settings is more likely.
package final class AddressWaits: Sendable {
    /// Returns what needs the address, or throws `MissingAddress`. It waits for the name service no longer than
    /// `patience`, if there is one.
    package typealias Attempt<Value> = (_ patience: Duration?) async throws -> Value

    /// How long the name service may hold up the start of a node that can go on without it.
    private static let patience: Duration = .milliseconds(500)

    private let databasePath: String
    private let logger: Logger
    private let isNew = AtomicFlag()
    private let missingByPart = LockedBox<[String: MissingAddress]>([:])

    init(databasePath: String, logger: Logger) {
        self.databasePath = databasePath
        self.logger = logger
    }

    /// Sorted by setting.
    package var missing: [MissingAddress] { missingByPart.value.values.sorted { $0.key < $1.key } }

    /// Whether the node may have data. Until the database is open, its file decides.
    var hasRunBefore: Bool { !isNew.isSet && !SmallFile.isMissing(databasePath) }

    /// The database has no data and knows no other node, so this start counts as the first.
    func noteNewDatabase() { isNew.set() }

    /// Makes the first attempt for a part of the node. `nil`: the part has to `wait`, or the task was cancelled.
    package func begin<Value>(_ part: String, _ body: Attempt<Value>) async throws -> Value? {
        try await attempt(part, patience: hasRunBefore ? Self.patience : nil, body)
    }

    /// Repeats the attempt until it succeeds. `nil`: the task was cancelled.
    package func wait<Value>(_ part: String, _ body: Attempt<Value>) async throws -> Value? {
        while await SecondTick.next() {
            if let value = try await attempt(part, patience: nil, body) { return value }
        }
        return nil
    }

    private func attempt<Value>(_ part: String, patience: Duration?, _ body: Attempt<Value>) async throws -> Value? {
        do {
            let value: Value = try await body(patience)
            note(nil, of: part)
            return value
        } catch let address as MissingAddress {
            guard !Task.isCancelled else { return nil }
            if let fault = address.startFault, !hasRunBefore { throw StartError(fault) }
            note(address, of: part)
            return nil
        }
    }

    private func note(_ address: MissingAddress?, of part: String) {
        let before: MissingAddress? = missingByPart.update { all in
            defer { all[part] = address }
            return all[part]
        }
        guard address != before else { return }
        if let address {
            logger.log(.warning, "Waiting for an address of this node", [.reason: address])
        } else if let before {
            logger.log(.info, "The awaited address is there", [.reason: "\(before.host) in \(before.key)"])
        }
    }
}
