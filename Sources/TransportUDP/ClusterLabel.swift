import Transport

/// Names the cluster in front of packets and of memberlist's streams, in the format of memberlist's label.
///
///     f4, length u8, name
///
/// The cluster `default` sends no label, so that agents without a label can be its members.
struct ClusterLabel: Sendable {
    static let type: UInt8 = 0xf4

    /// The result of reading a label.
    enum Reading: Equatable {
        /// The bytes belong to this cluster. The value is the rest after the label.
        case own(ArraySlice<UInt8>)
        /// The bytes belong to another cluster; `nil` when its name is invalid.
        case other(ClusterName?)
        /// The label is incomplete.
        case cut
    }

    let cluster: ClusterName
    /// The label to send in front; empty for `default`.
    let header: [UInt8]
    private let name: [UInt8]

    init(_ cluster: ClusterName) {
        (self.cluster, name) = (cluster, cluster.bytes)
        header = cluster == .standard ? [] : [Self.type, UInt8(name.count)] + name
    }

    /// The bytes after the label of any cluster; empty while the label is incomplete.
    static func skip(in bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        bytes.first == type ? bytes.dropFirst(2 + Int(bytes.dropFirst().first ?? 0)) : bytes
    }

    func read(_ bytes: ArraySlice<UInt8>) -> Reading {
        guard bytes.first == Self.type else { return header.isEmpty ? .own(bytes) : .other(.standard) }
        var reader = ByteReader(bytes.dropFirst())
        guard let length = try? reader.integer(UInt8.self), let found = try? reader.slice(Int(length)) else {
            return .cut
        }
        return found.elementsEqual(name) ? .own(reader.rest) : .other(ClusterName(found))
    }
}
