internal import ACSAPIValues

/// A value of the file in which `${NAME}` and `${NAME:-default}` are replaced from the environment.
///
/// `$${` stands for `${`, and any other dollar stays. A default counts for a variable that is unset or empty, and may
/// name variables itself. The content of a variable is never interpolated again.
struct Interpolation {
    /// Gives the content of a variable; `nil`: it is not set.
    typealias Variables = @Sendable (String) -> String?

    /// The message shows names of variables, and nothing else of the value.
    struct Fault: Error {
        var message: String
    }

    /// The longest list, 256 seeds of 300 bytes, fits.
    static let maximumBytes = 128 << 10
    static let tooLong = Fault(message: "expected a value of at most \(maximumBytes) bytes, found more")
    /// Levels of defaults within defaults.
    static let maximumDepth = 8

    /// The variables whose content is in `text`.
    private(set) var names: [String] = []
    /// Whether the value has `$NAME` or `$(NAME)`, which other programs would replace.
    private(set) var hasOtherSyntax = false
    private var bytes: [UInt8] = []
    private var rest: ArraySlice<UInt8>
    private let variables: Variables

    init(_ written: String, variables: @escaping Variables) throws(Fault) {
        rest = ArraySlice(written.utf8)
        self.variables = variables
        try read(depth: 0, isUsed: true)
    }

    var text: String { String(decoding: bytes, as: UTF8.self) }

    /// Reads to the end of the value, or of the default if `depth` is above 0.
    ///
    /// - Parameter isUsed: `false` for the default of a variable that is set.
    private mutating func read(depth: Int, isUsed: Bool) throws(Fault) {
        var openBraces = 0
        while let byte = rest.first {
            if take("$${") {
                if isUsed { bytes += "${".utf8 }
                openBraces += 1
            } else if take("${") {
                try readVariable(depth: depth, isUsed: isUsed)
            } else {
                rest.removeFirst()
                if byte == UInt8(ascii: "}"), depth > 0 {
                    if openBraces == 0 { return }
                    openBraces -= 1
                }
                if byte == UInt8(ascii: "$"), let next = rest.first {
                    hasOtherSyntax = hasOtherSyntax || next == UInt8(ascii: "(") || Self.capitals.contains(next)
                }
                if isUsed { bytes.append(byte) }
            }
            guard bytes.count <= Self.maximumBytes else { throw Self.tooLong }
        }
        if depth > 0 { throw Self.malformed }
    }

    private mutating func readVariable(depth: Int, isUsed: Bool) throws(Fault) {
        let letters = rest.prefix { $0.isLetterOrDigit || $0 == UInt8(ascii: "_") }
        guard letters.first?.isDigit == false else { throw Self.malformed }
        guard depth < Self.maximumDepth else {
            throw Fault(message: "expected at most \(Self.maximumDepth) variables within each other, found more")
        }
        rest.removeFirst(letters.count)
        let name = String(decoding: letters, as: UTF8.self)
        let content = variables(name)
        if take(":-") {
            let isSet = content?.isEmpty == false
            try read(depth: depth + 1, isUsed: isUsed && !isSet)
            guard isSet else { return }
        } else if !take("}") {
            throw Self.malformed
        }
        guard isUsed else { return }
        let shown = ConfigurationFault.shortened(name)
        guard let content else {
            throw Fault(message: "the environment variable \(shown) is not set; set it, or write ${\(shown):-default}")
        }
        bytes += content.utf8
        names.append(shown)
    }

    private mutating func take(_ prefix: String) -> Bool {
        guard rest.starts(with: prefix.utf8) else { return false }
        rest.removeFirst(prefix.utf8.count)
        return true
    }

    private static let capitals = UInt8(ascii: "A")...UInt8(ascii: "Z")
    private static let malformed = Fault(
        message: "expected ${NAME} or ${NAME:-default}, found something else after ${; write $${ for these characters")
}
