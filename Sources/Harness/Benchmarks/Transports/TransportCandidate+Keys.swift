internal import ACSWorkloads
internal import Foundation

extension [TransportCandidate] {
    /// A new cluster key in base64 by kind, since deployed nodes have one. A plugin without encryption gets none.
    package func nodeKeys() async -> [String: String] {
        let key: String = Data((0..<32).map { _ in UInt8.random(in: 0...255) }).base64EncodedString()
        var keys: [String: String] = [:]
        for candidate in self {
            if (try? await candidate.maxMessageBytes(hasKey: true)) != nil { keys[candidate.kind] = key }
        }
        return keys
    }
}
