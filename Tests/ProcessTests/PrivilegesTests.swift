import Testing

@Suite("Reasons to skip a test")
struct PrivilegesTests {
    @Test("a refusal by the system is a reason, but a missing or broken program is none")
    func refusal() {
        #expect(!Privileges.isAllowed(["sh", "-c", "echo 'unshare failed: Operation not permitted' >&2; exit 1"]))
        #expect(Privileges.isAllowed(["/no/such/program"]))
        #expect(Privileges.isAllowed(["false"]))
    }
}
