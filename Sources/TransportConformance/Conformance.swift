internal import Foundation
public import Testing
internal import Transport

/// The conformance suite: checks the promises of `Transport` for any plugin. A short test target runs it:
///
///     private let plugins = Conformance.chosen([TestedPlugin("tcp") { TCPFixture() }])
///
///     @Suite("TCP keeps its promises", .serialized)
///     struct TCPConformanceTests {
///         @Test(arguments: Conformance.cases(over: plugins))
///         func promise(_ promise: ConformanceCase) async throws { try await promise.run() }
///     }
public enum Conformance {
    /// The subject of a check.
    public enum Group: String, Sendable, CaseIterable {
        case messages, exchanges, lifecycle, figures, strangers

        fileprivate var checks: [ConformanceCheck] {
            switch self {
            case .messages: MessageChecks.all
            case .exchanges: ExchangeChecks.all
            case .lifecycle: LifecycleChecks.all
            case .figures: FigureChecks.all
            case .strangers: StrangerChecks.all
            }
        }
    }

    /// Every check of `groups` for every plugin, with and without a key, and on both channels where the channel
    /// matters. Without `groups`, all checks.
    public static func cases(_ groups: Group..., over plugins: [TestedPlugin]) -> [ConformanceCase] {
        (groups.isEmpty ? Group.allCases : groups).flatMap { group in
            group.checks.flatMap { check in plugins.flatMap(check.cases) }
        }
    }

    /// Each plugin of `diallers` dials each other plugin of `acceptors`, with and without a key.
    public static func meetings(of diallers: [TestedPlugin], with acceptors: [TestedPlugin]) -> [ConformanceCase] {
        diallers.flatMap { dialler in
            acceptors.filter { $0.name != dialler.name }.flatMap { StrangerChecks.meetings(of: dialler, with: $0) }
        }
    }

    /// The plugin named by the environment variable `AUTO_CLUSTER_SYNC_PLUGIN`, or all when it is not set.
    public static func chosen(_ plugins: [TestedPlugin]) -> [TestedPlugin] {
        guard let name = ProcessInfo.processInfo.environment["AUTO_CLUSTER_SYNC_PLUGIN"] else { return plugins }
        return plugins.filter { $0.name == name }
    }
}

/// One promise, checked for one plugin.
public struct ConformanceCase: Sendable, CustomTestStringConvertible {
    /// The promise.
    public let claim: String
    /// The plugin, and other parameters such as the channel.
    public let variant: String
    /// Whether the check bounds real time, so that a busy machine may fail it. Another case checks the rest of its scene.
    public fileprivate(set) var boundsTime: Bool = false
    let body: @Sendable () async throws -> Void

    init(claim: String, variant: String, body: @escaping @Sendable () async throws -> Void) {
        self.claim = claim
        self.variant = variant
        self.body = body
    }

    /// Runs the check. Records an issue or throws when the promise is broken.
    public func run() async throws { try await body() }

    /// The promise and its variant.
    public var testDescription: String { "\(claim) [\(variant)]" }
}

/// One promise, which can be checked for any plugin.
struct ConformanceCheck: Sendable {
    /// The deadline of a wait that is no part of the promise.
    static let patience: Duration = .seconds(90)

    let cases: @Sendable (TestedPlugin) -> [ConformanceCase]

    /// As `perSetting`, for cases with `boundsTime`.
    static func timed(
        _ claim: String, _ body: @escaping @Sendable (Setting) async throws -> Void
    ) -> ConformanceCheck {
        ConformanceCheck { plugin in
            var cases: [ConformanceCase] = perSetting(claim, body).cases(plugin)
            for index in cases.indices { cases[index].boundsTime = true }
            return cases
        }
    }

    static func perPlugin(
        _ claim: String, _ body: @escaping @Sendable (TestedPlugin) async throws -> Void
    ) -> ConformanceCheck {
        ConformanceCheck { plugin in
            [ConformanceCase(claim: claim, variant: plugin.name) { try await body(plugin) }]
        }
    }

    static func perSetting(
        _ claim: String, _ body: @escaping @Sendable (Setting) async throws -> Void
    ) -> ConformanceCheck {
        ConformanceCheck { plugin in
            settings(plugin).map { setting in
                ConformanceCase(claim: claim, variant: setting.testDescription) { try await body(setting) }
            }
        }
    }

    static func perChannel(
        _ claim: String, _ body: @escaping @Sendable (Setting, Channel) async throws -> Void
    ) -> ConformanceCheck {
        ConformanceCheck { plugin in
            settings(plugin).flatMap { setting in
                Channel.allCases.map { channel in
                    ConformanceCase(claim: claim, variant: "\(setting.testDescription), \(channel)") {
                        try await body(setting, channel)
                    }
                }
            }
        }
    }

    static func perMismatch(
        _ claim: String, _ body: @escaping @Sendable (Mismatch) async throws -> Void
    ) -> ConformanceCheck {
        ConformanceCheck { plugin in
            Mismatch.all(plugin).map { mismatch in
                ConformanceCase(claim: claim, variant: "\(plugin.name), \(mismatch.refusal)") {
                    try await body(mismatch)
                }
            }
        }
    }

    private static func settings(_ plugin: TestedPlugin) -> [Setting] {
        [Setting(plugin: plugin), Setting(plugin: plugin, key: Setting.testKey)]
    }
}
