internal import ACSAPIValues
internal import ACSMembership
internal import ACSRuntime
internal import ACSStore
internal import Keys
internal import Logging
internal import Transport
internal import TransportKit

/// The values that a setting accepts, in the file and as a flag.
package struct ValueRule<Value: Sendable>: Sendable {
    /// The end of the message "expected …".
    let expectation: String
    /// The word for the value in help texts, such as `host:port`.
    package var noun = "value"
    /// Whether messages must not show the value.
    var isSecret = false
    /// Whether an empty text means the same as no value.
    var isEmptyAbsent = false
    /// Whether an empty value in the file is a fault, with or without quotes. Only `null` means that there is no value.
    /// Settings that keep others out need this: a template with an unset variable must not open the node to everyone.
    var isGuard = false
    /// Whether the value names a file with credentials.
    var isSecretsPath = false
    /// Whether `Quantity` reads the value, whose limit a refusal then names.
    var isQuantity: Bool = false
    let parse: @Sendable (String) -> Value?

    /// The value of a text. Line ends around it never count, since blocks and variables bring them along. Blanks around
    /// it count only where they can be part of the value, as in a path.
    func read(_ text: String) -> Value? { parse(text.trimmed(of: \.isLineEnd)) ?? parse(text.trimmed()) }

    /// The same rule for values that are made from those of this one.
    func map<Other>(_ transform: @escaping @Sendable (Value) -> Other) -> ValueRule<Other> {
        ValueRule<Other>(
            expectation: expectation, noun: noun, isSecret: isSecret, isEmptyAbsent: isEmptyAbsent, isGuard: isGuard,
            isSecretsPath: isSecretsPath, isQuantity: isQuantity
        ) { parse($0).map(transform) }
    }

    /// The message for a `text` that `parse` refused.
    func refusal(of text: String) -> String {
        guard !isSecret else {
            return "expected \(expectation), found \(text.utf8.count) characters, which are not shown"
        }
        return "expected \(expectation(for: text)), found \(ConfigurationFault.quoted(text))"
    }

    /// The end of the message "expected …" for a `text` that `parse` refused.
    func expectation(for text: String) -> String {
        isQuantity ? Quantity.expectation(expectation, for: text) : expectation
    }
}

extension ValueRule {
    /// One of some words, in any letter case.
    fileprivate static func word(_ expectation: String, noun: String = "value", _ words: [String: Value]) -> Self {
        Self(expectation: expectation, noun: noun) { words[$0.lowercased()] }
    }
}

extension ValueRule<TransportPlugin> {
    static func transport(of transports: TransportRegistry) -> Self {
        Self(expectation: "one of \(transports.kinds.joined(separator: ", "))", noun: "kind") {
            transports.plugin(named: $0)
        }
    }
}

extension ValueRule<String> {
    static var nodeName: Self {
        // These are the names that membership accepts. It compares them byte for byte, and logs show them.
        Self(expectation: "1 to 128 printable ASCII characters", noun: "name") { text in
            (1...128).contains(text.utf8.count) && text.utf8.allSatisfy { (0x20...0x7e).contains($0) } ? text : nil
        }
    }

    static var clusterName: Self {
        Self(expectation: "1 to \(ClusterTag.maxNameBytes) letters, digits, -, _ or .") { text in
            ClusterTag.isUsable(name: text) ? text : nil
        }
    }

    /// `~/` is the home directory.
    static var path: Self {
        Self(expectation: "the path of a file, 1 to 4096 bytes in one line", noun: "file") { text in
            let isPath = (1...4096).contains(text.utf8.count) && !text.utf8.contains { $0 == 0 || $0 == 10 }
            return isPath ? Environment.expandingHome(in: text) : nil
        }
    }

    /// The path of a file with credentials.
    static var secretsPath: Self {
        var rule = path
        (rule.isGuard, rule.isSecretsPath) = (true, true)
        return rule
    }

    /// Refuses the names that other programs take for more than a file. A node would make a file with such a name.
    static var databasePath: Self {
        Self(expectation: "the path of a file on a disk, 1 to 4096 bytes, not :memory: or a URI", noun: "file") {
            text in
            let name = text.lowercased()
            let isSpecial = [":memory:", "file:", "sqlite:", "sqlite3:"].contains { name.hasPrefix($0) }
            return isSpecial ? nil : path.parse(text)
        }
    }

    /// `*` is every interface. An IPv6 address may have brackets.
    static var httpHost: Self {
        Self(expectation: "a host name or an address without a port", isEmptyAbsent: true) { text in
            if text.isHost(allowingIPv6: true) { return text }
            guard text == "*" || text.hasPrefix("[") else { return nil }
            return ValueRule<HostAndPort>.address(ports: 0...0).parse(text + ":0")?.host
        }
    }

    /// A host name by which clients call the node.
    static var clientHost: Self {
        Self(expectation: "a host name without a port") { text in
            text.isHost(allowingIPv6: false) ? text : nil
        }
    }

    /// An origin as browsers write it (RFC 6454 §6.2): in lower case, and without the scheme's default port.
    static var origin: Self {
        Self(expectation: "an origin such as https://todos.example or http://10.0.0.1:3000, without a path") { text in
            let parts = text.lowercased().split(separator: ":", maxSplits: 1)
            guard parts.count == 2, parts[1].hasPrefix("//"), let first = parts[0].utf8.first, first.isLetterOrDigit,
                parts[0].utf8.allSatisfy({ $0.isLetterOrDigit || "+-.".utf8.contains($0) })
            else { return nil }
            let authority = String(parts[1].dropFirst(2).dropLast(parts[1].hasSuffix("/") ? 1 : 0))
            guard let (host, port) = PeerAddress.split(authority) ?? PeerAddress.split(authority + ":0") else {
                return nil
            }
            let isIPv6 = authority.hasPrefix("[")
            guard host.isHost(allowingIPv6: isIPv6), !isIPv6 || host.utf8.contains(UInt8(ascii: ":")) else {
                return nil
            }
            let isImplied = parts[0] == "http" && port == 80 || parts[0] == "https" && port == 443
            return "\(parts[0])://\(isIPv6 ? "[\(host)]" : host)\(port == 0 || isImplied ? "" : ":\(port)")"
        }
    }

    /// The path without the slash at its end.
    static var basePath: Self {
        Self(
            expectation: "a path such as /shop of A-Z a-z 0-9 - . _ ~, up to 200 bytes", isEmptyAbsent: true
        ) { text in
            let path = text.hasSuffix("/") ? text.dropLast() : text[...]
            let segments = path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
            guard text.utf8.count <= 200, text.hasPrefix("/"),
                segments.dropFirst().allSatisfy({ segment in
                    !segment.isEmpty && !segment.elementsEqual(".".utf8) && !segment.elementsEqual("..".utf8)
                        && segment.allSatisfy { $0.isLetterOrDigit || "-._~".utf8.contains($0) }
                })
            else { return nil }
            return String(path)
        }
    }
}

extension ValueRule<Bool> {
    static var flag: Self {
        word(
            "true or false",
            [
                "true": true, "yes": true, "y": true, "on": true, "1": true,
                "false": false, "no": false, "n": false, "off": false, "0": false,
            ])
    }
}

extension ValueRule<Logger.Level> {
    static var logLevel: Self {
        word(
            "one of debug, info, warn, error", noun: "level",
            ["debug": .debug, "info": .info, "warn": .warning, "warning": .warning, "error": .error])
    }
}

extension ValueRule<StoreConfiguration.Synchronous> {
    static var synchronous: Self { word("one of full, normal", ["full": .full, "normal": .normal]) }
}

extension ValueRule<NetworkProfile> {
    static var profile: Self { word("one of lan, wan", ["lan": .lan, "wan": .wan]) }
}

extension ValueRule<UInt16> {
    static var port: Self {
        Self(expectation: "a port from 0 to 65535 (0: any free one)", noun: "port", isQuantity: true) { text in
            Quantity.integer(text).flatMap { UInt16(exactly: $0) }
        }
    }
}

extension ValueRule<Duration> {
    /// From zero to an hour.
    static var secondsOrNone: Self { duration("from 0 to 1h", upTo: 3_600, allowsZero: true) }

    /// Above zero, and up to an hour.
    static var seconds: Self { duration("above 0 and up to 1h", upTo: 3_600) }

    /// Above zero, and up to a year.
    static var longSeconds: Self { duration("above 0 and up to 365d", upTo: 365 * 86_400) }

    private static func duration(_ range: String, upTo limit: Double, allowsZero: Bool = false) -> Self {
        Self(
            expectation: "a duration \(range), in seconds or with a unit (ms, s, m, h, d, w)", noun: "duration",
            isQuantity: true
        ) { text in
            guard let seconds = Quantity.seconds(text), seconds <= limit else { return nil }
            guard seconds > 0 else { return allowsZero ? Duration.zero : nil }
            // No timer waits for less than a millisecond, and an accepted value must stay above zero.
            return max(.microseconds(Int64((seconds * 1e6).rounded())), .milliseconds(1))
        }
    }
}

extension ValueRule<HostAndPort> {
    /// `host:port` or `[v6]:port`, also after one of `schemes`. An address that may have port 0 is one to bind. There
    /// `:port`, as in Go, and `*:port`, as in ZeroMQ, are every interface.
    static func address(ports: ClosedRange<UInt16>, schemes: [String] = ["tcp"], isEmptyAbsent: Bool = true) -> Self {
        Self(
            expectation: "host:port or [address]:port with a port from \(ports.lowerBound) to \(ports.upperBound)",
            noun: "host:port", isEmptyAbsent: isEmptyAbsent
        ) { written in
            guard written.utf8.count <= 300 else { return nil }
            var text = written
            if let scheme = schemes.first(where: { written.lowercased().hasPrefix("\($0)://") }) {
                text = String(written.dropFirst(scheme.count + 3).dropLast(written.hasSuffix("/") ? 1 : 0))
            }
            if ports.contains(0), text.hasPrefix(":") || text.hasPrefix("*:") {
                text = "[::]" + text.drop { $0 == "*" }
            }
            guard let (host, port) = PeerAddress.split(text), ports.contains(port),
                host.isHost(allowingIPv6: text.hasPrefix("[")),
                !text.hasPrefix("[") || host.utf8.contains(UInt8(ascii: ":"))
            else { return nil }
            return HostAndPort(host: host, port: port)
        }
    }
}

extension ValueRule<ClusterKey> {
    /// No guard, since `NodeSettings.Cluster.clearFault` keeps a node without a key from other machines.
    static var clusterKey: Self {
        Self(
            expectation: "base64 of exactly 32 bytes (auto-cluster-sync -keygen makes one)",
            isSecret: true, isEmptyAbsent: true
        ) { ClusterKey(base64: $0) }
    }
}

extension ValueRule<AccessToken> {
    static var accessToken: Self {
        let counts = AccessToken.byteCounts
        return Self(
            expectation: "\(counts.lowerBound) to \(counts.upperBound) characters of A-Z a-z 0-9 - . _ ~ + /, "
                + "with = only at the end", isSecret: true, isGuard: true
        ) { AccessToken($0) }
    }
}

extension ValueRule<Int> {
    static func count(_ range: ClosedRange<Int>) -> Self {
        Self(expectation: "a whole number from \(range.lowerBound) to \(range.upperBound)", isQuantity: true) { text in
            Quantity.integer(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }

    static func bytes(_ range: ClosedRange<Int>) -> Self {
        Self(
            expectation: "a size from \(range.lowerBound) to \(range.upperBound) bytes, such as 64KiB", isQuantity: true
        ) { text in
            Quantity.bytes(text).flatMap { range.contains($0) ? $0 : nil }
        }
    }
}

extension String {
    /// Whether the text is a host name, an IPv4 address or an IPv6 address. Host names follow RFC 1123. They may also
    /// have underscores, which occur in practice, and the final dot of a complete name.
    fileprivate func isHost(allowingIPv6: Bool) -> Bool {
        if utf8.contains(UInt8(ascii: ":")) { return allowingIPv6 && PeerAddress("[\(self)]:0") != nil }
        var labels = utf8.split(separator: UInt8(ascii: "."), omittingEmptySubsequences: false)
        if labels.count > 1, labels.last?.isEmpty == true { labels.removeLast() }
        guard (1...253).contains(utf8.count), labels.allSatisfy({ (1...63).contains($0.count) }),
            utf8.allSatisfy({
                $0.isLetterOrDigit || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "_") || $0 == UInt8(ascii: ".")
            })
        else { return false }
        // A text that ends in a number must be a complete address: 10.0.0.300 is no host name.
        guard let last = labels.last, last.allSatisfy({ $0.isDigit }) else { return true }
        return PeerAddress("\(self):0") != nil
    }
}

extension UInt8 {
    var isLetterOrDigit: Bool {
        isDigit || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self | 0x20)
    }
}

extension ValueRule<Bool> {
    static var declarations: Self { word("one of local, shared", ["local": false, "shared": true]) }
}
