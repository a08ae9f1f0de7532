/// Lets the requests that an event loop reads together wake another thread only after the last of them.
///
/// The first write would otherwise wake the store's writer and get a commit of its own, for which all the others wait.
package enum LoopTurn {
    package typealias Action = @Sendable () -> Void

    /// Runs an action when the loop of the present task has handled its present events. A server binds it.
    @TaskLocal package static var postpone: (@Sendable (@escaping Action) -> Void)?

    /// Runs `action` at the end of the turn, or at once outside an event loop.
    package static func atEnd(_ action: @escaping Action) {
        if let postpone { postpone(action) } else { action() }
    }
}
