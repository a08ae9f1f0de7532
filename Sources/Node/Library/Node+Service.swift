internal import ACSNodeConfiguration
public import Logging
public import ServiceLifecycle
internal import Transport
public import TransportKit

extension Node: Service {
    /// A node whose one run is taken already.
    private struct Begun: Service {
        let node: Node

        func run() async throws { try await node.runToEnd() }
    }

    /// Checks the configuration. Opens and binds nothing before the node runs.
    ///
    /// - Parameters:
    ///   - configuration: the settings and the collections.
    ///   - transports: those that the configuration may choose from, the default first. A node that stands alone needs
    ///     none.
    ///   - logger: gets all messages of the node.
    /// - Throws: ``NodeError/Code/configuration``, with one line for each fault.
    public convenience init(
        _ configuration: Configuration, transports: [TransportPlugin] = [],
        logger: Logger = Logger(label: "auto-cluster-sync")
    ) throws(NodeError) {
        let none: TransportPlugin = TransportPlugin(kind: "none") { _ throws(TransportError) in
            throw .invalidConfiguration(reason: "there is none")
        }
        let plugins: [TransportPlugin] = transports.isEmpty ? [none] : transports
        if let fault = TransportRegistry.fault(of: plugins) { throw NodeError(.configuration, fault) }
        let settings: Settings = try configuration.resolved(TransportRegistry(plugins))
        guard settings.cluster == nil || !transports.isEmpty else {
            throw NodeError(.configuration, "a node of a cluster needs a transport; name one in `transports`")
        }
        logger.noteWarnings(of: settings)
        self.init(settings: settings, logger: logger)
    }

    /// Starts the node, and runs it until a graceful shutdown or a cancellation. A graceful shutdown first hands the last
    /// writes to other nodes, and says farewell.
    ///
    /// - Throws: ``NodeError/Code/cannotRun``.
    public func run() async throws(NodeError) {
        try life.begin()
        try await runToEnd()
    }

    /// Starts the node, waits until it is ready, and stops it gracefully after `body`. For scripts and tests.
    public func run<Value>(_ body: () async throws -> Value) async throws -> Value { try await Self.run([self], body) }

    /// The same for several nodes. They start together, so none waits for a seed among them.
    public static func run<Value>(_ nodes: [Node], _ body: () async throws -> Value) async throws -> Value {
        guard let logger = nodes.first?.logger else { return try await body() }
        for (index, node) in nodes.enumerated() {
            do throws(NodeError) { try node.life.begin() } catch {
                for begun in nodes[..<index] { begun.finish(error) }
                throw error
            }
        }
        let group: ServiceGroup = ServiceGroup(services: nodes.map(Begun.init), logger: logger)
        async let running: Void = group.run()
        let result: Result<Value, any Error>
        do {
            for node in nodes { try await node.waitUntilReady() }
            result = .success(try await body())
        } catch { result = .failure(error) }
        await group.triggerGracefulShutdown()
        // The group's error is that of a node, or tells that a cancellation came before its start.
        try? await running
        for node in nodes where node.life.end == nil { node.finish(nil) }
        if let failure = nodes.compactMap(\.life.end).first(where: { $0.code == .cannotRun }) { throw failure }
        return try result.get()
    }

    /// Returns once the node takes reads and writes. A new member first waits for its seeds, and fetches their data.
    ///
    /// Throws if the node has failed or stopped, and if the task is cancelled.
    public func waitUntilReady() async throws(NodeError) {
        var pause: Duration = .milliseconds(1)
        while true {
            if let end = life.end { throw end }
            if isServing, !life.isStopping { return }
            guard (try? await Task.sleep(for: pause)) != nil else { throw .cancelled }
            pause = min(pause * 2, .milliseconds(50))
        }
    }

    /// Tells `hooks` of all later events, and runs `job` while the node runs. Only for a node that the public calls run.
    package func attach(_ hooks: NodeHooks, job: @escaping @Sendable () async -> Void) { life.attach(hooks, job: job) }

    private func runToEnd() async throws(NodeError) {
        var failure: NodeError?
        do {
            async let _ = life.runJobs()
            try await withTaskCancellationHandler {
                try await withGracefulShutdownHandler {
                    try await run(with: life.hooks)
                } onGracefulShutdown: { [life] in
                    life.beginStop()
                }
            } onCancel: { [life] in
                life.beginStop()
            }
        } catch { failure = error is CancellationError ? nil : NodeError(.cannotRun, "\(error)") }
        life.beginStop()
        await close()
        finish(failure)
        if let failure { throw failure }
    }

    private func finish(_ failure: NodeError?) {
        life.finish(failure)
        subscriptions.end()
    }
}
