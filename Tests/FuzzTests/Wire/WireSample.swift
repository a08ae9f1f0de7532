import Keys
import Transport

/// One message between nodes, with its encoder and its decoder.
///
/// `scripts/record-release` compiles the files `WireSample*.swift` against the modules of a release, so they import no
/// support of the tests. A recorded sample keeps its name and its content: a new field needs a new sample.
struct WireSample {
    /// The bytes of a sample are wrong.
    struct Misread: Error, CustomStringConvertible {
        let description: String
    }

    /// Has no spaces.
    let name: String
    /// What the bytes stand for.
    let content: Any
    /// Whether the encoder gives the same bytes every time, on every machine.
    let isReproducible: Bool
    let encode: () throws -> [UInt8]
    /// Throws unless the bytes decode to the content.
    let check: ([UInt8]) throws -> Void

    init<Content: Equatable>(
        _ name: String, _ content: Content, isReproducible: Bool = true,
        encode: @escaping (Content) throws -> [UInt8], decode: @escaping ([UInt8]) throws -> Content?
    ) {
        self.name = name
        self.content = content
        self.isReproducible = isReproducible
        self.encode = { try encode(content) }
        check = { bytes in
            let found = try decode(bytes)
            guard found == content else {
                throw Misread(description: "\(name) is read as \(String(describing: found)), not as \(content)")
            }
        }
    }

    /// A value that each node computes by itself, such as a hash or a key. Nodes need the same result.
    init(_ name: String, computed bytes: [UInt8]) { self.init(name, bytes, encode: { $0 }, decode: { $0 }) }

    static func all() throws -> [WireSample] {
        try rows + replication() + walks() + membership() + keys() + packets() + exchanges() + zmq()
    }

    /// The line in `messages.txt`: the name, and the bytes in hexadecimal.
    func line() throws -> String {
        let bytes = try encode()
        try check(bytes)
        return name + " " + bytes.map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
}

// MARK: Values for all samples

extension WireSample {
    static let milliseconds: UInt64 = 1_790_000_000_000
    static let nodeA = NodeID(0x0102_0304_0506_0708)
    static let nodeB = NodeID(0xf1f2_f3f4_f5f6_f7f8)
    static let addressV4 = PeerAddress(host: .v4(0xc000_0201), port: 7946)
    static let addressV6 = PeerAddress(host: .v6(high: 0x2001_0db8_0000_0000, low: 2), port: 7947)

    static func clusterName() throws -> ClusterName { try unwrap(ClusterName("shops")) }

    static func clusterKey() throws -> ClusterKey { try ClusterKey([UInt8](1...32)) }

    static func unwrap<Value>(_ value: Value?) throws -> Value {
        guard let value else { throw Misread(description: "a \(Value.self) is missing") }
        return value
    }

    /// The cases of an enum of bytes. The name of such a sample has the case, so that no case can change its byte.
    static func cases<Case: RawRepresentable<UInt8>>(of type: Case.Type) -> [Case] {
        (0...UInt8.max).compactMap(Case.init)
    }

    static func bytes(of number: some FixedWidthInteger) -> [UInt8] {
        withUnsafeBytes(of: number.bigEndian) { Array($0) }
    }
}
