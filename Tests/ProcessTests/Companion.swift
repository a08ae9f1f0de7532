import Foundation

/// A helper process that ends when its standard input is closed. So it ends with the tests, however they end. It prints
/// a word once it is ready.
final class Companion {
    struct Failed: Error, CustomStringConvertible {
        var command: String
        var output: String
        var description: String { "\(command): \(output)" }
    }

    private let process = Process()
    private let input = Pipe()

    /// Starts the command, whose first element is a path, and waits for its word.
    init(_ command: [String], word: String) throws {
        let output = Pipe()
        process.executableURL = URL(fileURLWithPath: command[0])
        process.arguments = Array(command.dropFirst())
        process.standardInput = input
        process.standardOutput = output
        process.standardError = FileHandle.nullDevice
        try process.start()
        let reader = output.fileHandleForReading
        var state = pollfd(fd: reader.fileDescriptor, events: Int16(POLLIN), revents: 0)
        guard poll(&state, 1, 20_000) > 0, reader.availableData.starts(with: Data(word.utf8)) else {
            throw Failed(command: command.joined(separator: " "), output: "it did not say \(word)")
        }
    }

    var pid: Int32 { process.processIdentifier }

    deinit {
        try? input.fileHandleForWriting.close()
        if process.isRunning { process.waitUntilExit() }
    }

    /// Runs a command to its end, for 60 s at most, and returns its output. Throws unless its status is 0.
    @discardableResult
    static func run(_ command: [String]) throws -> String {
        let process = Process()
        let output = Pipe()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/timeout")
        process.arguments = ["60"] + command
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = output
        process.standardError = output
        try process.start()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()
        guard process.terminationStatus == 0 else {
            throw Failed(command: command.joined(separator: " "), output: text)
        }
        return text
    }
}
