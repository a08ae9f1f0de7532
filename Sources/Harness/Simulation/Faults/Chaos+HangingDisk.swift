internal import Transport

extension Chaos {
    private static let shortHang: ClosedRange<Duration> = .milliseconds(200)...(.seconds(2))
    private static let longHang: ClosedRange<Duration> = .seconds(2)...(.seconds(20))
    /// How long a client waits for an answer.
    private static let patience: ClosedRange<Duration> = .milliseconds(50)...(.seconds(2))

    /// A disk hangs. Three clients of its node give their writes up, repeat them on another node, and write on there.
    func hangingDisk(_ world: World) {
        let (index, other) = pair(world)
        let time = world.generator.duration(in: world.chance(0.5) ? Self.shortHang : Self.longHang)
        world.hangDisk(of: index, for: time)
        for _ in 0..<3 {
            world.perform(in: world.generator.duration(in: .zero...(time / 4))) { world in
                giveUp(on: index, for: other, in: world)
            }
        }
    }

    private func giveUp(on index: Int, for other: Int, in world: World) {
        world.writeCount += 1
        let (number, key) = (world.writeCount, "shared-\(world.pick(0..<20))")
        let change = WriteKind.update(text: "newer \(number)", completed: true)
        let (first, newer): (WriteKind, WriteKind) =
            switch world.pick(0..<3) {
            case 0: (.create(text: "given up \(number)"), change)
            case 1: (.update(text: "given up \(number)", completed: false), change)
            default: (.delete, .create(text: "newer \(number)"))
            }
        world.write(first, key: key, on: index)
        world.perform(in: world.generator.duration(in: Self.patience)) { world in
            world.write(first, key: key, on: other)
            world.perform(in: .milliseconds(20)) { $0.write(newer, key: key, on: other) }
        }
    }
}
