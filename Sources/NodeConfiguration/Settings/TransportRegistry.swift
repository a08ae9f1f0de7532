package import TransportKit

/// The transports of this program, the default first.
package struct TransportRegistry: Sendable {
    /// At least one.
    package let plugins: [TransportPlugin]

    /// - Parameter plugins: at least one. Kinds and names of options must be unique.
    package init(_ plugins: [TransportPlugin]) {
        self.plugins = plugins
        if let fault = Self.fault(of: plugins) { preconditionFailure(fault) }
    }

    /// Why `init` does not take these plugins; `nil`: it does.
    package static func fault(of plugins: [TransportPlugin]) -> String? {
        let (kinds, names) = (plugins.map(\.kind), commonKeys + plugins.flatMap(\.options).map(\.name))
        if plugins.isEmpty { return "a program needs a transport" }
        if Set(kinds).count < kinds.count { return "a kind of transport is there twice: \(kinds)" }
        return Set(names).count < names.count ? "a setting of the transports is there twice: \(names)" : nil
    }

    /// Keys of `node.transport` that every transport has.
    static let commonKeys = ["kind", "bind_addr", "advertise_addr"]

    /// The default.
    package var standard: TransportPlugin { plugins[0] }

    /// The names for `node.transport.kind`.
    package var kinds: [String] { plugins.map(\.kind) }

    /// The options of all transports.
    var options: [TransportOption] { plugins.flatMap(\.options) }

    /// The transport with this kind or alias, in any letter case.
    package func plugin(named name: String) -> TransportPlugin? {
        let name = name.lowercased()
        return plugins.first { $0.kind == name } ?? plugins.first { $0.aliases.contains(name) }
    }

    /// The schemes that may stand before the address of a node. They do not choose the transport, so only the
    /// default kind is one: any other would seem to.
    var schemes: [String] { ["tcp"] + kinds.prefix(1) }
}

// The argument parser makes the commands by itself, and their flags and help texts depend on the registry. So the
// commands find the registry here. Everything below them gets it as a value.
extension TransportRegistry {
    @TaskLocal private static var given: TransportRegistry?

    /// The registry of this program. Traps outside of `with`.
    package static var current: TransportRegistry {
        guard let given else { preconditionFailure("commands run below TransportRegistry.with") }
        return given
    }

    /// Runs `body` with `current` made of these plugins.
    package static func with<Value>(_ plugins: [TransportPlugin], _ body: () async throws -> Value) async rethrows
        -> Value
    {
        try await $given.withValue(TransportRegistry(plugins), operation: body)
    }
}

extension TransportOption {
    /// The flag, without its dashes.
    var flag: String { String(name.map { $0 == "_" ? "-" : $0 }) }

    func rule(schemes: [String]) -> ValueRule<TransportValue> {
        switch form {
        case .address: ValueRule.address(ports: 0...UInt16.max, schemes: schemes).map { .address($0) }
        case .text(let expectation, let accepts): ValueRule(expectation: expectation) { accepts($0) ? .text($0) : nil }
        }
    }
}
