import ACSTestSupport
import Foundation
import Testing
import Transport
import TransportConformance

/// Long exchanges. Each case that measures memory has a separate process, so that no other test changes the figures.
@Suite("Large exchanges over every plugin", .serialized)
struct LargeExchangeTests {
    /// The environment variable `AUTO_CLUSTER_SYNC_EXCHANGE_MEGABYTES` changes the 100 MB.
    static let messageCount: Int = {
        let megabytes = ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_EXCHANGE_MEGABYTES"].flatMap { Int($0) }
        return (megabytes ?? 100) * 1_000_000 / messageBytes
    }()
    static let messageBytes = 64 * 1024
    /// The largest allowed growth of resident memory; 1 to 2 MiB were measured. Both nodes are in this process. Each
    /// has a window of 256 KiB, and ZeroMQ has 1 MiB in flight on the link, some of it both in clear and sealed. The
    /// rest is memory that allocators keep.
    static let maxGrowthBytes = 8 << 20

    @Test(
        "10 MB pass in order and unchanged to a reader that is slow at first",
        arguments: Conformance.chosen(allPlugins).map(\.name), [false, true])
    func slowReader(plugin: String, hasKey: Bool) async throws {
        let tested = try #require(allPlugins.first { $0.name == plugin })
        try await withNodes(Setting(plugin: tested, key: hasKey ? Setting.testKey : nil), 2) { nodes in
            let (ours, theirs) = try await nodes[0].open(.replication, to: nodes[1])
            try await Self.pass(10_000_000 / Self.messageBytes, from: ours, to: theirs, isSlowAtFirst: true)
        }
    }

    @Test(
        "100 MB pass in order, unchanged and in bounded memory to a reader that is slow at first",
        .timeLimit(.minutes(5)), arguments: Conformance.chosen(allPlugins).map(\.name), [false, true])
    func measuredSlowReader(plugin: String, hasKey: Bool) async {
        let result = await #expect(processExitsWith: .success, observing: [\.standardOutputContent]) {
            [plugin = plugin as String, hasKey = hasKey as Bool] in
            let tested = try #require(allPlugins.first { $0.name == plugin })
            let setting = Setting(plugin: tested, key: hasKey ? Setting.testKey : nil)
            try await withNodes(setting, 2) { nodes in
                let (ours, theirs) = try await nodes[0].open(.replication, to: nodes[1])
                try await LargeExchangeTests.pass(64, from: ours, to: theirs)
                let before = OwnFigures.residentBytes
                let highest = try await LargeExchangeTests.pass(
                    LargeExchangeTests.messageCount, from: ours, to: theirs, isSlowAtFirst: true)
                let growth = highest - before
                print("\(setting.testDescription): \(growth >> 10) KiB more")
                #expect(growth <= LargeExchangeTests.maxGrowthBytes, "\(growth >> 10) KiB more")
            }
        }
        print(String(decoding: result?.standardOutputContent ?? [], as: UTF8.self))
    }

    /// Sends `count` messages and compares each that arrives. Returns the highest resident memory in the meantime, in
    /// bytes.
    @discardableResult
    static func pass(
        _ count: Int, from sender: any Exchange, to receiver: any Exchange, isSlowAtFirst: Bool = false
    ) async throws -> Int {
        let messages = NumberedMessages(bytes: messageBytes)
        let sent = Counter()
        let sending = Task {
            for number in 0..<count {
                try await sender.send(messages[number])
                sent.increment()
            }
        }
        if isSlowAtFirst { await eventually("the sender rests") { sent.isAtRest } }
        var highest = OwnFigures.residentBytes
        for number in 0..<count {
            if isSlowAtFirst, number < 100 { try await Task.sleep(for: .milliseconds(5)) }
            let isSame = try await receiver.receive() == messages[number]
            #expect(isSame, "message \(number) of \(count)")
            highest = max(highest, OwnFigures.residentBytes)
        }
        try await sending.value
        return highest
    }
}

/// Different messages of equal size. Each holds its number and a part of one block of random bytes, from a different
/// start.
struct NumberedMessages: Sendable {
    private let block: [UInt8]
    private let bytes: Int

    init(bytes: Int) {
        self.bytes = bytes
        var generator = SeededGenerator(seed: 1)
        block = (0..<(2 * bytes)).map { _ in UInt8(truncatingIfNeeded: generator.next()) }
    }

    subscript(_ number: Int) -> [UInt8] {
        var payload: [UInt8] = []
        payload.append(bigEndian: UInt32(number))
        let start = number % bytes
        payload += block[start..<(start + bytes - payload.count - 5)]
        return TestMessage.make(payload)
    }
}
