import Testing

@testable import AutoClusterSync

@Suite("Patterns of filters")
struct PatternTests {
    @Test(
        "A pattern matches as in an agent",
        arguments: [
            ("a", "a", "ab"), ("", "", "a"), ("a|b", "ax", "xa"), ("(a|b|c)", "b", "ax"), ("a.*?", "abc", "ba"),
            (#"n-\d{2,3}"#, "n-123", "n-1234"), ("[^a-c]+", "xé", "xb"), (#"[]\w-]{2,}"#, "]-_", "a"),
            ("(?i)no(?:de)?", "NODE", "nod"), (#"\D\."#, "a.", "ab"),
            ("(a*)*b", "b", String(repeating: "a", count: 512)),
        ] as [(String, String, String)])
    func matching(text: String, matched: String, other: String) throws {
        let pattern = try Pattern(text)
        #expect(pattern.matches(matched) && !pattern.matches(other))
    }

    @Test(
        "Wrong and unsupported syntax is refused",
        arguments: ["(", ")", "[a", "[b-a]", "a**", "a{2,1}", #"\1"#, "(?=a)", "[[:alpha:]]"])
    func refusal(text: String) { #expect(throws: RPCRefusal.self) { try Pattern(text) } }

    @Test("Length, steps and depth are limited", arguments: [0, 1])
    func limits(excess: Int) {
        let depth = Pattern.maxDepth + excess
        for text in [
            String(repeating: "a", count: Pattern.maxBytes + excess), "a{\(Pattern.maxStepCount - 2 + excess)}",
            String(repeating: "(", count: depth) + String(repeating: ")", count: depth),
        ] {
            let isAccepted = (try? Pattern(text)) != nil
            #expect(isAccepted == (excess == 0))
        }
    }
}
