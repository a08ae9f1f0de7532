package import Transport

/// The content of a hello and a welcome, with which two nodes introduce themselves on a link. Integers are big-endian.
///
///     magic         4 bytes "ACSZ"
///     versions      lowest u8, highest u8          of this protocol that the sender speaks; lowest at least 1
///     stream        u64                            id of this start of the sender: random, not 0
///     port          u16                            where its ROUTER listens, on the host of this connection
///     publish port  u16                            where its XPUB listens
///     publish host  length u8 (0, 4 or 16), bytes  where its XPUB listens; 0: on the host of this connection
///     cluster       length u8 (1 to 64), bytes     the name of the sender's cluster
///     features      u8, may be missing             bit 0: it takes relays, and unicasts over links that it made
///                                                  bit 1: it publishes `BroadcastFrame.nodesChannel`
///
/// This layout never changes. Readers ignore what follows the last field, which is reserved for later versions: nodes
/// of any two versions can tell each other that they have none in common. A port is 0 where the sender does not listen.
package struct Hello: Hashable, Sendable {
    /// The versions of this protocol that this node speaks.
    package static let versions: ClosedRange<UInt8> = 2...2
    /// A node of 0.8.0 needs both bits.
    package static let allFeatures: UInt8 = 3
    /// Distinguishes this protocol from others.
    static let magic: [UInt8] = Array("ACSZ".utf8)

    /// The versions that the sender speaks.
    package let versions: ClosedRange<UInt8>
    /// The id of this start of the sender; not 0.
    package let stream: UInt64
    /// Where the sender's ROUTER listens.
    package let port: UInt16
    /// Where the sender's XPUB listens.
    package let publishPort: UInt16
    /// The host of the sender's XPUB in canonical form; `nil` for the host of the connection.
    package let publishHost: PeerAddress.Host?
    package let cluster: ClusterName
    /// This release reads none of them.
    package let features: UInt8

    /// `stream` must not be 0, `versions` must not contain 0.
    package init(
        versions: ClosedRange<UInt8> = Hello.versions, stream: UInt64, port: UInt16, publishPort: UInt16,
        publishHost: PeerAddress.Host? = nil, cluster: ClusterName = .standard, features: UInt8 = 0
    ) {
        precondition(stream != 0, "the stream id of a hello is 0")
        precondition(versions.lowerBound > 0, "the versions of a hello are \(versions)")
        self.versions = versions
        self.stream = stream
        self.port = port
        self.publishPort = publishPort
        self.publishHost = publishHost.map { PeerAddress(host: $0, port: 0).host }
        self.cluster = cluster
        self.features = features
    }

    /// The highest version that the sender and `other` both speak; `nil` when there is none.
    package func commonVersion(with other: ClosedRange<UInt8> = Hello.versions) -> UInt8? {
        versions.overlaps(other) ? min(versions.upperBound, other.upperBound) : nil
    }

    /// Reads everything behind the type byte, except what later versions add.
    init(from reader: inout WireReader) throws(WireError) {
        let versions = try Self.readVersions(from: &reader)
        let stream: UInt64 = try reader.integer()
        let port: UInt16 = try reader.integer()
        let publishPort: UInt16 = try reader.integer()
        let hostBytes = try reader.run(Int(try reader.integer(UInt8.self)))
        guard stream != 0 else { throw .malformed }
        var publishHost: PeerAddress.Host?
        if !hostBytes.isEmpty {
            guard let address = PeerAddress(hostBytes: hostBytes[...], port: 0) else { throw .malformed }
            publishHost = address.host
        }
        let cluster = try Self.readCluster(from: &reader)
        let features: UInt8 = reader.isAtEnd ? 0 : try reader.integer()
        self.init(
            versions: versions, stream: stream, port: port, publishPort: publishPort, publishHost: publishHost,
            cluster: cluster, features: features)
    }

    /// Appends everything behind the type byte.
    func append(to bytes: inout [UInt8]) {
        Self.append(versions, to: &bytes)
        bytes.append(bigEndian: stream)
        bytes.append(bigEndian: port)
        bytes.append(bigEndian: publishPort)
        let hostBytes = publishHost.map { PeerAddress(host: $0, port: 0).hostBytes } ?? []
        bytes.append(UInt8(hostBytes.count))
        bytes += hostBytes
        Self.append(cluster, to: &bytes)
        if features != 0 { bytes.append(features) }
    }

    /// Appends the name of a cluster. A refusal contains it too.
    static func append(_ cluster: ClusterName, to bytes: inout [UInt8]) {
        bytes.append(UInt8(cluster.bytes.count))
        bytes += cluster.bytes
    }

    /// Reads the name of a cluster.
    static func readCluster(from reader: inout WireReader) throws(WireError) -> ClusterName {
        guard let cluster = ClusterName(try reader.run(Int(try reader.integer(UInt8.self)))) else { throw .malformed }
        return cluster
    }

    /// Appends magic and versions. A refusal contains them too.
    static func append(_ versions: ClosedRange<UInt8>, to bytes: inout [UInt8]) {
        bytes += magic
        bytes.append(versions.lowerBound)
        bytes.append(versions.upperBound)
    }

    /// Reads magic and versions.
    static func readVersions(from reader: inout WireReader) throws(WireError) -> ClosedRange<UInt8> {
        guard try reader.run(magic.count) == magic else { throw .malformed }
        let lowest: UInt8 = try reader.integer()
        let highest: UInt8 = try reader.integer()
        guard lowest > 0, lowest <= highest else { throw .malformed }
        return lowest...highest
    }
}
