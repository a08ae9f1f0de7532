public import Keys
public import Transport

/// A transport as a program offers it: its name in the configuration, its settings, and the function that makes it.
///
/// Plugins of the same kind are equal: a program has only one of each kind.
public struct TransportPlugin: Sendable {
    /// The name in `node.transport.kind` and `-transport`: lower-case ASCII letters and digits. It must be the same on
    /// all nodes.
    public let kind: String
    /// Further names that the configuration may use for `kind`, in lower case.
    public private(set) var aliases: [String] = []
    /// The settings in addition to those of every transport, in the order of the help texts.
    public let options: [TransportOption]
    /// The name of an older mapping beside `node.transport` that also selects this transport. Its only key is
    /// `bind_addr`.
    public let olderSection: String?
    /// Whether the transport uses all of `TransportSettings.keyring`, and follows its changes. Otherwise a node has one
    /// key, which does not change while the node runs.
    public let followsKeyring: Bool
    /// Binds the transport; no messages move before `Transport.run`. An error ends the program with one sentence.
    public let make: @Sendable (TransportSettings) throws(TransportError) -> any Transport

    /// A plugin for the program's entry.
    public init(
        kind: String, options: [TransportOption] = [], olderSection: String? = nil, followsKeyring: Bool = false,
        make: @escaping @Sendable (TransportSettings) throws(TransportError) -> any Transport
    ) {
        self.kind = kind
        self.options = options
        self.olderSection = olderSection
        self.followsKeyring = followsKeyring
        self.make = make
    }

    /// The same plugin with these `aliases`.
    public func with(aliases: [String]) -> Self {
        var plugin = self
        plugin.aliases = aliases
        return plugin
    }
}

extension TransportPlugin: Hashable {
    /// Compares the kinds.
    public static func == (one: Self, other: Self) -> Bool { one.kind == other.kind }

    /// Hashes the kind.
    public func hash(into hasher: inout Hasher) { hasher.combine(kind) }
}

/// A setting of one transport. In the file it is `node.transport.NAME`; as a flag it is `-NAME`, with dashes instead of
/// underscores. With another transport the node ignores it, and warns.
public struct TransportOption: Sendable {
    /// The values that a setting accepts.
    public enum Form: Sendable {
        /// `host:port`, different from the node's own address; port 0 means any free port. The plugin gets the resolved
        /// address.
        case address
        /// A text for which `accepts` returns true. `expectation` completes the error text "expected …".
        case text(expectation: String, accepts: @Sendable (String) -> Bool)
    }

    /// The key in the file: lower-case ASCII letters and underscores. Unique among all transports of a program.
    public let name: String
    /// The values that the setting accepts.
    public let form: Form
    /// One line for the program's help, including the default.
    public let help: String

    /// An optional setting.
    public init(_ name: String, _ form: Form, help: String) {
        self.name = name
        self.form = form
        self.help = help
    }
}

/// The settings with which a transport is made. The configuration has checked them all.
public struct TransportSettings: Sendable {
    /// The address to bind. Port 0 means any free port.
    public var bindAddress: PeerAddress
    /// The address at which other nodes reach this one, where addresses or ports are translated; `nil` means
    /// `bindAddress`.
    public var advertiseAddress: PeerAddress?
    /// The name of the cluster. Nodes of other clusters are refused.
    public var cluster: ClusterName
    /// The node's keys, for a plugin that declares `followsKeyring`.
    public var keyring: SharedKeyring
    /// The cluster's key, for any other plugin; `nil` means in clear.
    public var key: ClusterKey? { keyring.current.first.key }
    /// The values of the plugin's own settings of the form `address`, by name, if given.
    public var addresses: [String: PeerAddress]
    /// The values of the plugin's own settings of the form `text`, by name, if given.
    public var texts: [String: String]
    /// Finds the end of the first message in a byte stream of the membership channel. Needed only by a transport that
    /// sends these messages without a length in front.
    public var membershipStreamEnd: StreamFraming.Finder
    /// With `wan`, a transport should send little while it is idle, and let an exchange stall for 100 s.
    /// Peers may have another profile.
    public var profile: NetworkProfile = .lan

    /// Settings for a node at `bindAddress`.
    public init(
        bindAddress: PeerAddress, advertiseAddress: PeerAddress? = nil, cluster: ClusterName = .standard,
        key: ClusterKey? = nil, addresses: [String: PeerAddress] = [:], texts: [String: String] = [:],
        membershipStreamEnd: @escaping StreamFraming.Finder = { _ in .invalid }
    ) {
        self.bindAddress = bindAddress
        self.advertiseAddress = advertiseAddress
        self.cluster = cluster
        keyring = SharedKeyring(Keyring(key: key))
        self.addresses = addresses
        self.texts = texts
        self.membershipStreamEnd = membershipStreamEnd
    }
}
