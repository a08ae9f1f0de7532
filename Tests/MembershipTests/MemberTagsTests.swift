import ACSMembership
import Testing

@Suite("Tags of members")
struct MemberTagsTests {
    @Test(
        "The address of a REST API is shown only if it is well formed",
        arguments: [
            ("http://10.0.0.1:8080", true), ("https://node-1.example.org:443", true), ("http://[fe80::1]:8080", true),
            ("http://10.0.0.1", false), ("http://10.0.0.1:0", false), ("http://10.0.0.1:80/admin", false),
            ("http://user@10.0.0.1:80", false), ("file:///etc/passwd", false), ("javascript:alert(1)", false),
            ("", false),
            ("http://a b:80", false), ("http://é:80", false), ("HTTP://a:80", false), ("http://a?x=:80", false),
        ])
    func http(text: String, isAddress: Bool) {
        #expect(MemberTags([MemberTags.Key.http: text]).http == (isAddress ? text : nil))
        #expect(MemberTags().http == nil)
    }
}
