package import ACSReplicatedData

/// One side of a reconciliation, as a value without I/O. The App drives it over an exchange, the simulator over a model
/// of one.
///
/// Carry out each turn, then call `received` or `answered` as it says. An error ends the
/// reconciliation; rows that were merged stay.
package protocol Reconciliation: Sendable {
    /// The first turn.
    mutating func begin() -> ReconciliationTurn
    /// A message of the other side has come.
    mutating func received(_ message: ReconciliationMessage) throws(ReconciliationError) -> ReconciliationTurn
    /// The store has answered.
    mutating func answered(_ answer: StoreAnswer) throws(ReconciliationError) -> ReconciliationTurn
    /// The store could not answer; `nil`: this ends the reconciliation.
    mutating func storeFailed() -> ReconciliationTurn?
}
