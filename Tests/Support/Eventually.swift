package import Testing

/// The one deadline for all that a test waits for. It only ends a test that has failed. A test of promptness has a name
/// that begins with `measured`, and runs alone.
package enum Patience {
    package static let seconds: Int = 90
    package static let time: Duration = .seconds(seconds)
}

/// Waits until `condition` holds. An error that it throws means that it does not hold yet. When `time` is over the test
/// ends.
///
/// - Parameters:
///   - claim: what is waited for. The message of a failure repeats it.
///   - details: is added to this message, such as the log of a node.
package func eventually(
    _ claim: String, within time: Duration = Patience.time, showing details: @autoclosure () -> String = "",
    sourceLocation: SourceLocation = #_sourceLocation, _ condition: () async throws -> Bool
) async throws {
    let deadline = ContinuousClock.now + time
    var pause = Duration.milliseconds(1)
    while true {
        // Read before the condition: a machine that stood still gets one more look.
        let isLast = ContinuousClock.now > deadline
        var reason = ""
        do {
            if try await condition() { return }
        } catch {
            reason = " (\(error))"
        }
        try #require(
            !isLast, "not within \(time): \(claim)\(reason)\n\(details())", sourceLocation: sourceLocation)
        try await Task.sleep(for: pause)
        pause = min(pause * 2, .milliseconds(20))
    }
}
