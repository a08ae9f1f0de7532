package import ArgumentParser

/// How all commands spell their options.
package enum CommandLineNames {
    /// The option with one dash and with two: `-name` and `--name`.
    package static func both(_ names: String...) -> NameSpecification {
        NameSpecification(names.flatMap { [.customLong($0, withSingleDash: true), .customLong($0)] })
    }

    /// `-h`, `-help` and `--help`. `-h` is declared as a long name with one dash: as a short name the parser would also
    /// find it in `-http-port`, which it reads as several short names.
    package static let help = NameSpecification([
        .customLong("h", withSingleDash: true), .customLong("help", withSingleDash: true), .long,
    ])

    /// The arguments as the parser needs them. Before a `--`, each long option gets two dashes, so every command takes
    /// both spellings; and `-h` and `--h` become `--help`.
    package static func normalized(_ arguments: [String]) -> [String] {
        let end = arguments.firstIndex(of: "--") ?? arguments.endIndex
        return arguments[..<end].map { argument in
            if ["-h", "--h"].contains(argument) { return "--help" }
            guard let name = optionName(in: argument), name.count > 1, !argument.hasPrefix("--") else {
                return argument
            }
            return "-" + argument
        } + arguments[end...]
    }

    /// The name in `-name`, `--name` or `--name=value`; `nil` for any other argument, such as `-5` or `- buy milk`.
    package static func optionName(in argument: String) -> Substring? {
        guard argument.hasPrefix("-") else { return nil }
        let name = argument.dropFirst(argument.hasPrefix("--") ? 2 : 1).prefix { $0 != "=" }
        let isName = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-" || $0 == "_") }
        return isName && name.first?.isLetter == true ? name : nil
    }
}
