/// Commands of jq for advice. A shell takes them as they are, whatever names a file has.
enum JQCommand {
    /// Gives the value at a path. `start`: the filter for the object in which the path begins.
    static func picking(_ path: [String], from start: String = "") -> String { "jq '\(start)\(filter(path))'" }

    /// Gives the array at a path, with an object around each element that is none.
    static func makingObjects(of path: [String]) -> String {
        "jq '\(path.isEmpty ? "" : filter(path) + " | ")map(objects // {value: .})'"
    }

    private static func filter(_ path: [String]) -> String {
        func isPlain(_ sign: Character) -> Bool { sign.isASCII && (sign.isLetter || sign.isNumber || sign == "_") }
        func escaped(_ sign: Character) -> String {
            if isPlain(sign) || " -.:/@".contains(sign) { return String(sign) }
            return sign.utf16.map { "\\u" + String(String(0x10000 + Int($0), radix: 16).dropFirst()) }.joined()
        }
        return path.map { (name: String) -> String in
            if name.first?.isNumber == false, name.allSatisfy(isPlain) { return "." + String(name.prefix(200)) }
            return ".\"" + name.prefix(200).map(escaped).joined() + "\""
        }.joined()
    }
}
