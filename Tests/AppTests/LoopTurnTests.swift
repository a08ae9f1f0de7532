import ACSRuntime
import Testing

@Suite("The end of an event loop's turn")
struct LoopTurnTests {
    private final class HeldLoop: LoopTurn.Loop {
        let actions: LockedBox<[@Sendable () -> Void]> = LockedBox([])

        func postpone(_ action: @escaping @Sendable () -> Void) { actions.update { $0.append(action) } }
    }

    @Test("An action waits for the loop of its task, and runs at once without one")
    func postponing() {
        let loop: HeldLoop = HeldLoop()
        let order: LockedBox<[Int]> = LockedBox([])
        LoopTurn.$loop.withValue(loop) {
            LoopTurn.atEnd { order.update { $0.append(1) } }
            LoopTurn.atEnd { order.update { $0.append(2) } }
        }
        LoopTurn.atEnd { order.update { $0.append(3) } }
        #expect(order.value == [3])
        for action in loop.actions.value { action() }
        #expect(order.value == [3, 1, 2])
    }
}
