/// One side of a walk, as a value without I/O. The App drives it over an exchange, the simulator over a model of one.
///
/// Carry out each turn, then call `received` or `answered` as it says. An error ends the
/// walk; rows that were merged stay.
package protocol Walk: Sendable {
    /// The first turn.
    mutating func begin() -> WalkTurn
    /// A message of the other side has come.
    mutating func received(_ message: WalkMessage) throws(WalkError) -> WalkTurn
    /// The store has answered.
    mutating func answered(_ answer: WalkAnswer) throws(WalkError) -> WalkTurn
    /// The store could not answer; `nil`: this ends the walk.
    mutating func storeFailed() -> WalkTurn?
}
