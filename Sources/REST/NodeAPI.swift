package import ACSAPIValues
internal import ACSNodeConfiguration
package import ACSOperations
internal import ACSReplication
internal import ACSRuntime
internal import ACSStore
package import AutoClusterSyncNode
package import ServiceLifecycle
internal import TransportKit

/// The REST API of a node, with the parts that work beside its requests. A server of any kind can answer by it.
package struct NodeAPI: Sendable {
    /// All operations at the start. A node in another program has only those of collections, health and metrics.
    package let api: API
    /// Makes the operations of the node's present declarations and roles. Live queries of changed collections end.
    package let describe: @Sendable () -> API
    /// Health and metrics, for a second listener.
    package let probes: [Endpoint]
    /// The room for long answers that clients have not taken.
    package let unsent: SharedRoom
    /// Counts the requests for the metrics.
    package let observer: any ServerObserver
    /// The node must call these.
    package let hooks: NodeHooks
    /// These must run beside the server. They end the streams of events, so stop them first.
    package let services: [(name: String, service: any Service)]

    /// - Parameters:
    ///   - certificateEnd: for the metrics and the warnings, in seconds since 1970.
    ///   - pages: makes further endpoints, which show the health.
    package init(
        _ parts: NodeParts, tokens: HTTPTokens, limits: HTTPLimits,
        certificateEnd: @escaping @Sendable () -> Int? = { nil },
        basePath: String, pages: (HealthEndpoints) -> [Endpoint] = { _ in [] }
    ) {
        let settings: Settings = parts.node.configuration
        let (logger, kind, wantsToken) = (parts.node.logger, settings.cluster?.transport.kind, tokens.general != nil)
        let status: StatusReporter = StatusReporter(settings: settings, parts: parts)
        parts.node.watchProgram { [weak parts] in
            let roles: Set<String> = Set(tokens.roles.filter { !$1.isEmpty }.keys)
            return parts.map {
                ProgramState(
                    reloadFaults: $0.reloadFaults, rolesWithTokens: roles, certificateEnd: certificateEnd(),
                    loginKeys: tokens.fetcher.map { (count: $0.keyCount, age: $0.age) })
            }
        }
        let showsFaults: Bool = wantsToken || settings.http.hasNoStrangers
        let areProbesLocal: Bool = settings.http.adminAddress?.isLoopback == true
        let health: HealthEndpoints = HealthEndpoints(
            readiness: { parts.readiness }, standstill: { parts.node.standstill },
            diskFault: { parts.node.figures?.diskFault },
            isCutOff: { parts.node.isCutOff }, lacksMajority: { parts.node.lacksMajority },
            status: { await status.report(isForOperator: wantsToken, showsFaults: showsFaults) }, transport: kind,
            adminStatus: { await status.report(isForOperator: true, showsFaults: true) })
        var probedHealth: HealthEndpoints = health
        probedHealth.status = { await status.report(isForOperator: true, showsFaults: areProbesLocal) }
        unsent = SharedRoom(maximum: limits.maximumUnsentBytes)
        let (node, lists): (Node, Lists) = (parts.node, Lists(unsent: unsent))
        let feed: EventFeed = EventFeed(nodeName: settings.nodeName, limits: EventLimits(limits))
        let imports: ImportEndpoints = ImportEndpoints(node, feed: feed)
        var common: API = API.node(
            TodoEndpoints(service: node, isBalanced: settings.isBalanced, lists: lists, basePath: basePath),
            health: health,
            further: [feed.endpoint] + AdminEndpoints(parts: parts).all + [imports.ofTodos]
                + RosterEndpoints(parts: parts).all,
            isReady: { parts.isServing })
        common.refusal = {
            guard !parts.isServing else { return nil }
            // This wait may never end without an operator.
            return parts.readiness == .closed(.newDatabase) ? .notReady(.closed(.newDatabase)) : .notReady
        }
        common.endpoints =
            parts.isEmbedded ? health.all : common.endpoints + KeyEndpoints(node: node).all + pages(health)
        let consistency: Consistency = Consistency(parts: parts, seats: feed.seats)
        common.endpoints = common.endpoints.map {
            let isExport: Bool = [Operation.exportTodos.id, Operation.exportRecords().id].contains($0.operation.id)
            return isExport || $0.operation.tag == Operation.todosTag ? consistency.around($0) : $0
        }
        (common.adminTokens, common.identify) = (tokens.admin, tokens.identify)
        common.adminTokenPath = tokens.adminTokenPath
        common.isOpenOnPurpose = settings.isOpenOnPurpose
        common.network.allowsOpen = settings.http.allowsOpen == true
        common.network.allowsClear = { [http = settings.http] in http.allowsClear($0) }
        // The settings of TLS are for the program's listener.
        if let tls = settings.http.tls, !parts.isEmbedded {
            common.network.tls = tls.clientCA == nil ? .server : .mutual
        }
        common.now = { [clock = node.clock] in clock.milliseconds }
        let figures: NodeFigures = NodeFigures(
            http: HTTPMetrics(), commits: CommitMetrics(), transportKind: kind, fetcher: tokens.fetcher)
        let collector: MetricsCollector = MetricsCollector {
            await figures.read(parts, feed, certificateEnd: certificateEnd(), isForOperator: wantsToken)
        }
        let probedCollector: MetricsCollector = MetricsCollector {
            await figures.read(parts, feed, certificateEnd: certificateEnd(), isForOperator: true)
        }
        describe = { [common] in
            var api: API = common
            let declarations: Declarations = node.declarations
            consistency.throttle.follow(declarations.collections + declarations.views)
            let records: RecordEndpoints = RecordEndpoints(
                node, resources: feed.follow(declarations.collections, basePath: basePath, clock: node.clock),
                views: declarations.views.map { RecordResource($0, basePath: basePath, clock: node.clock) },
                lists: lists,
                basePath: basePath)
            api.endpoints +=
                records.all(consistency, imports)
                + records.resources.map { consistency.around(feed.endpoint(of: $0, node)) }
            api.endpoints +=
                CollectionEndpoints(node: node, basePath: basePath).all + [DropEndpoint(node: node).endpoint]
            (api.tags, api.roles) = (records.tags + api.tags + [AdminEndpoints.tag], tokens.roles)
            api.notFound = { [all = declarations.collections + declarations.views] path, caller in
                Problem.unknownCollection(at: path, for: caller, among: all, isShared: node.takesApply).map {
                    // The cluster may declare what the node's own file lacks.
                    parts.readiness == .closed(.newDatabase) ? .notReady(.closed(.newDatabase)) : $0
                }
            }
            api.example = { [examples = RequestExamples(declarations.collections)] in examples.example(of: $0) }
            if parts.isEmbedded {
                api.endpoints.removeAll(where: \.operation.isAdmin)
            } else {
                api = api.documented(limits: limits, wantsToken: wantsToken)
            }
            figures.http.describe(api, further: [.metrics], wantsToken: wantsToken)
            api.endpoints.append(collector.endpoint)
            return api
        }
        (api, probes) = (describe(), probedHealth.all + [probedCollector.endpoint])
        observer = NodeObserver(metrics: figures.http, logger: logger)
        hooks = NodeHooks(feed, figures.commits)
        let own: [(name: String, service: any Service)] = [
            ("rates", RateService(history: health.rates, http: figures.http, feed: feed)), ("events", feed.stream),
            ("live queries", feed.records),
        ]
        services = own + (tokens.fetcher.map { [("keys of the login service", $0)] } ?? [])
    }
}

extension Settings.HTTP {
    /// Whether only this host reaches the node, and the node tells no callers apart.
    fileprivate var hasNoStrangers: Bool { isLoopback && jwt == nil && roles.isEmpty && adminTokens == nil }
}

extension NodeHooks {
    fileprivate init(_ feed: EventFeed, _ commits: CommitMetrics) {
        self.init()
        onCommit = { commits.record($0) }
        onChanges = { feed.note($0) }
        onMembershipEvent = { feed.note($0) }
    }
}
