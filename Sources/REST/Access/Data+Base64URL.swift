internal import Foundation

extension Data {
    /// Reads base64url (RFC 4648 §5), with or without padding.
    init?(base64URL text: some Collection<UInt8>) {
        let (plus, slash): (UInt8, UInt8) = (UInt8(ascii: "+"), UInt8(ascii: "/"))
        let standard: [UInt8] = text.map { $0 == UInt8(ascii: "-") ? plus : $0 == UInt8(ascii: "_") ? slash : $0 }
        let padding: [UInt8] = Array(repeating: UInt8(ascii: "="), count: -standard.count & 3)
        self.init(base64Encoded: Data(standard + padding))
    }

    /// Without padding.
    var base64URL: String {
        String(base64EncodedString().prefix { $0 != "=" }.map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
    }
}
