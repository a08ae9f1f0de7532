/// Lets the requests that an event loop reads together wake another thread only after the last of them.
///
/// The first write would otherwise wake the store's writer and get a commit of its own, for which all the others wait.
package enum LoopTurn {
    /// An event loop. Swift 6.3 cannot compile the binding of a task-local function.
    package protocol Loop: AnyObject, Sendable {
        /// Runs `action` when the loop has handled its present events.
        func postpone(_ action: @escaping @Sendable () -> Void)
    }

    /// That of the present task. A server binds it.
    @TaskLocal package static var loop: (any Loop)?

    /// Runs `action` at the end of the turn, or at once outside an event loop.
    package static func atEnd(_ action: @escaping @Sendable () -> Void) {
        if let loop { loop.postpone(action) } else { action() }
    }
}
