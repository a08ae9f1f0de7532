internal import Keys
internal import Logging
internal import Membership
internal import Store
internal import Transport
internal import TransportKit
internal import Operations

/// The values that a setting accepts, in the file and as a flag.
struct ValueRule<Value: Sendable>: Sendable {
    /// The end of the message "expected …".
    let expectation: String
    /// The word for the value in help texts, such as `host:port`.
    var noun = "value"
    /// Whether the value is a number in the file. Then a text in quotes is not accepted.
    var isNumber = false
    /// Whether messages must not show the value.
    var isSecret = false
    /// Whether an empty text means the same as no value.
    var isEmptyAbsent = false
    /// Whether an empty value in the file is a fault, with or without quotes. Only `null` means that there is no value.
    /// Settings that keep others out need this: a template with an unset variable must not open the node to everyone.
    var isGuard = false
    let parse: @Sendable (String) -> Value?

    /// The message for a `text` that `parse` refused.
    @Sendable func refusal(of text: String) -> String {
        guard !isSecret else {
            return "expected \(expectation), found \(text.utf8.count) characters, which are not shown"
        }
        return "expected \(expectation), found \(ConfigurationFault.quoted(text))"
    }
}

extension ValueRule {
    /// The same rule for a setting that keeps others out: see `isGuard`.
    var asGuard: Self {
        var rule = self
        rule.isGuard = true
        return rule
    }
}

extension ValueRule<TransportPlugin> {
    /// A kind of transport, spelled exactly as the transport spells it.
    static func transport(of transports: TransportRegistry) -> Self {
        Self(expectation: "one of \(transports.kinds.joined(separator: ", "))", noun: "kind") { text in
            transports.plugins.first { $0.kind.isSame(as: text) }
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

    static var path: Self {
        Self(expectation: "the path of a file, 1 to 4096 bytes", noun: "file") { text in
            (1...4096).contains(text.utf8.count) && !text.utf8.contains(0) ? text : nil
        }
    }

    static var httpHost: Self {
        Self(expectation: "a host name or an address without a port", isEmptyAbsent: true) { text in
            text.isHost(allowingIPv6: true) ? text : nil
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
            let authority = String(parts[1].dropFirst(2))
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
            expectation: "a path such as /api/todos of A-Z a-z 0-9 - . _ ~, up to 200 bytes", isEmptyAbsent: true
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
        Self(expectation: "true or false") { text in
            switch text {
            case "true": true
            case "false": false
            default: nil
            }
        }
    }
}

extension ValueRule<Logger.Level> {
    static var logLevel: Self {
        let levels: [(String, Logger.Level)] = [
            ("debug", .debug), ("info", .info), ("warn", .warning), ("error", .error),
        ]
        return Self(expectation: "one of debug, info, warn, error") { text in levels.first { $0.0.isSame(as: text) }?.1
        }
    }
}

extension ValueRule<StoreConfiguration.Synchronous> {
    static var synchronous: Self {
        Self(expectation: "one of full, normal") { StoreConfiguration.Synchronous(rawValue: $0) }
    }
}

extension ValueRule<UInt16> {
    static var port: Self {
        // A text in quotes is accepted too, since templates put quotes around everything.
        Self(expectation: "a port from 0 to 65535 (0: any free one)", noun: "port") { text in
            text.isDecimal ? UInt16(text) : nil
        }
    }
}

extension ValueRule<Duration> {
    /// From zero to an hour.
    static var secondsOrNone: Self {
        Self(expectation: "a number of seconds from 0 to 3600", isNumber: true) { text in
            text.isSame(as: "0") ? .zero : seconds.parse(text)
        }
    }

    /// Above zero, and up to an hour.
    static var seconds: Self { seconds(upTo: 3_600) }

    /// Above zero, and up to a year.
    static var longSeconds: Self { seconds(upTo: 365 * 86_400) }

    private static func seconds(upTo limit: Int) -> Self {
        Self(expectation: "a number of seconds above 0 and up to \(limit)", isNumber: true) { text in
            guard text.utf8.first.map({ $0 != UInt8(ascii: "0") || !text.hasPrefix("0x") }) == true,
                let seconds = Double(text), seconds > 0, seconds <= Double(limit)
            else { return nil }
            // No timer waits for less than a millisecond, and an accepted value must stay above zero.
            return max(.seconds(seconds), .milliseconds(1))
        }
    }
}

extension ValueRule<HostAndPort> {
    /// `host:port` or `[v6]:port`.
    static func address(ports: ClosedRange<UInt16>, isEmptyAbsent: Bool = true) -> Self {
        Self(
            expectation: "host:port or [address]:port with a port from \(ports.lowerBound) to \(ports.upperBound)",
            noun: "host:port", isEmptyAbsent: isEmptyAbsent
        ) { text in
            guard text.utf8.count <= 300, let (host, port) = PeerAddress.split(text), ports.contains(port),
                host.isHost(allowingIPv6: text.hasPrefix("[")),
                !text.hasPrefix("[") || host.utf8.contains(UInt8(ascii: ":"))
            else { return nil }
            return HostAndPort(host: host, port: port)
        }
    }
}

extension ValueRule<ClusterKey> {
    /// No guard, since `Settings.Cluster.clearFault` keeps a node without a key from other machines.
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
        Self(expectation: "a whole number from \(range.lowerBound) to \(range.upperBound)", isNumber: true) { text in
            text.isDecimal ? Int(text).flatMap { range.contains($0) ? $0 : nil } : nil
        }
    }
}

extension String {
    /// Digits without a sign or leading zeros.
    fileprivate var isDecimal: Bool {
        !isEmpty && utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains($0) }
            && (utf8.count == 1 || utf8.first != UInt8(ascii: "0"))
    }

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
    fileprivate var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }
    fileprivate var isLetterOrDigit: Bool {
        isDigit || (UInt8(ascii: "a")...UInt8(ascii: "z")).contains(self | 0x20)
    }
}
