extension Collection {
    /// The elements in the order of a round. Every second round is reversed, so that drift favours none of them.
    package func inTurn(_ round: Int) -> [Element] { round.isMultiple(of: 2) ? Array(self) : reversed() }
}
