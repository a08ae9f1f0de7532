internal import ArgumentParser

/// Proves that a backup is whole.
struct VerifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration.ofOperator(
        "verify", "Proves that a backup is whole.",
        """
        Checks every page and row, and compares the rows with the fingerprint that the node had. Only reads the \
        file.
        """, failure: "the file is damaged or is no backup",
        more: "3 if the backup may lack writes, as 'backup' has warned")

    @Argument(help: "A file that 'backup' has made.", completion: .file()) var file: String
    @OptionGroup var result: ResultOptions

    func run() throws {
        let backup = try VerifiedBackup(file, name: file)
        try result.show("\(file) is whole: \(backup.text)", backup.json(file: file))
        backup.warnOfUndeclared()
        try backup.warning?.raise()
    }
}
