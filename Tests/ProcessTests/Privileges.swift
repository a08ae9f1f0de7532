import Foundation
import Testing

/// What the system allows these tests. Only a refusal skips a test. A fixture that breaks for any other reason fails it.
enum Privileges {
    static let mayMakeNamespaces: Bool = isAllowed(["unshare", "--net", "--mount-proc", "--pid", "--fork", "true"])

    /// The root of an ordinary user's namespace has one id, and cannot act as another user.
    static let mayChangeUser: Bool = {
        let map = (try? String(contentsOfFile: "/proc/self/uid_map", encoding: .utf8)) ?? ""
        return geteuid() == 0 && map.split(whereSeparator: \.isWhitespace).last != "1"
    }()

    static func isAllowed(_ command: [String]) -> Bool {
        do {
            try Companion.run(["/usr/bin/env", "LC_ALL=C"] + command)
            return true
        } catch {
            let output = (error as? Companion.Failed)?.output ?? ""
            return !output.contains("Operation not permitted") && !output.contains("Permission denied")
        }
    }
}

extension Trait where Self == ConditionTrait {
    static var needsNamespaces: Self { .enabled(if: Privileges.mayMakeNamespaces, "needs root or a user namespace") }

    static var needsRoot: Self { .enabled(if: Privileges.mayChangeUser, "needs root") }

    static func needsDevice(_ path: String) -> Self {
        .enabled(if: FileManager.default.isWritableFile(atPath: path), "needs the right to write \(path)")
    }
}
