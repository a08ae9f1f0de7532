import Testing

@Suite("Ports for tests")
struct FreePortsTests {
    @Test("two tests get different ports, though neither has bound its own yet")
    func distinct() throws { #expect(Set(try FreePorts.take(100) + FreePorts.take(100)).count == 200) }
}
