internal import ACSCluster
internal import ACSReplicatedData
internal import ACSReplication
internal import ACSStore
internal import Transport
internal import TransportKit

/// Carries out the core's steps on one exchange, and reports the result of each. It runs on the driver's actor.
struct ExchangeRunner {
    private let id: ExchangeID
    private let exchange: any Exchange

    init(_ id: ExchangeID, over exchange: any Exchange) {
        self.id = id
        self.exchange = exchange
    }

    /// Opens an exchange, and runs it.
    static func dial(_ id: ExchangeID, _ peer: PeerAddress, for driver: isolated NodeDriver) async {
        do throws(ExchangeError) {
            guard let exchange = try await driver.network.transport?.exchange(on: id.channel, with: peer) else {
                throw .noAnswer
            }
            driver.network.attach(exchange, to: id)
            await driver.feed(.exchange(id, .opened))
            await ExchangeRunner(id, over: exchange).run(for: driver)
        } catch {
            driver.network.remove(id)
            await driver.feed(.exchange(id, .ended(error)))
        }
    }

    /// Returns when the exchange is over, and the core knows it.
    func run(for driver: isolated NodeDriver) async {
        var end: ExchangeError?
        if let steps = driver.network.steps(of: id) {
            var memory = BatchMemory()
            do throws(ExchangeError) {
                while let step = await steps.next(limit: 1)?.first {
                    memory.note(step)
                    guard try await follow(step, for: driver) else { break }
                }
            } catch { end = error }
        }
        exchange.close()
        driver.network.remove(id)
        await driver.feed(.exchange(id, .ended(end)))
    }

    /// Carries out one step. Returns `false` when the exchange is over.
    private func follow(_ step: ExchangeStep, for driver: isolated NodeDriver) async throws(ExchangeError) -> Bool {
        // A page is larger than the window of an exchange, so the next one is read while this one is sent.
        var readAhead: Task<Result<StoreAnswer, StoreError>, Never>?
        if case .ask(let question) = step.next, question.isPage {
            readAhead = Task { await driver.askStore(question) }
        }
        for plain in step.messages {
            let message: [UInt8] =
                if step.mayCompress { await Self.compressed(plain) } else { plain }
            try await exchange.send(message)
            await driver.feed(.exchange(id, .sent(byteCount: message.count)))
        }
        switch step.next {
        case .close: return false
        case .receive:
            guard let message = try await exchange.receive() else { return false }
            await driver.feed(.exchange(id, .received(message)))
        case .ask(let question):
            let result: Result<StoreAnswer, StoreError> =
                if let readAhead { await readAhead.value } else { await driver.askStore(question) }
            switch result {
            case .success(let answer): await driver.feed(.exchange(id, .answered(answer)))
            case .failure(let error):
                driver.noteStoreFailure(error)
                await driver.feed(.exchange(id, .storeFailed))
            }
        }
        return true
    }

    @concurrent
    private static func compressed(_ message: [UInt8]) async -> [UInt8] {
        ReconciliationMessage.compressed(message)
    }
}
