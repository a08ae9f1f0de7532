internal import ACSRuntime

extension SmallFile {
    /// The content as UTF-8. Other bytes become U+FFFD, which no key, token or certificate has.
    package var text: String { String(fileContent: bytes) }

    /// The same for a file whose values may have any character. Throws with the first line that is not UTF-8.
    package func validText(path: String) throws(ConfigurationError) -> String {
        guard String(validating: bytes, as: UTF8.self) == nil else { return text }
        let common: Int = zip(bytes, String(decoding: bytes, as: UTF8.self).utf8).prefix { $0 == $1 }.count
        let line: Int = String(decoding: bytes.prefix(common), as: UTF8.self).textLines.count
        let message: String = "expected UTF-8, found other bytes; save the file as UTF-8"
        throw ConfigurationError(path: path, faults: [ConfigurationFault(location: "", line: line, message: message)])
    }
}

extension String {
    /// Reads UTF-8, and drops the byte order mark that some editors write.
    init(fileContent bytes: [UInt8]) {
        self.init(decoding: bytes.dropFirst(bytes.starts(with: "\u{feff}".utf8) ? 3 : 0), as: UTF8.self)
    }
}
