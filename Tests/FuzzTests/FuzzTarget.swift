import Testing

/// One decoder, the valid inputs that are changed for it, and a check that must hold for every input.
struct FuzzTarget: Sendable, CustomTestStringConvertible {
    /// Lower-case letters and hyphens: the name is used in environment variables and as the name of a file.
    let name: String
    /// Byte sequences that mean something to the decoder.
    var tokens: [[UInt8]] = []
    /// Valid inputs, written by the real encoders.
    let samples: @Sendable (inout RandomValues) throws -> [[UInt8]]
    /// Decodes the input. Throws `Broken` where a claim does not hold. A decoder may refuse any input.
    let check: @Sendable ([UInt8]) throws -> Void

    static let all: [FuzzTarget] =
        [
            transport, membership, serf, udp, foreign, zmq, replication, walks, rest, configuration, store, keyring,
            rpc, recordFiles, collections,
        ]
        .flatMap { $0 }

    var testDescription: String { name }
}

/// A claim that does not hold for an input.
struct Broken: Error, CustomStringConvertible {
    let description: String
}

/// Replaces `#expect`, which costs more than most decoders.
func require(_ condition: Bool, _ claim: @autoclosure () -> String) throws(Broken) {
    guard condition else { throw Broken(description: claim()) }
}
