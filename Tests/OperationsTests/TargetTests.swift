import HTTPTypes
import HummingbirdCore
import Testing

@testable import ACSOperations

@Suite("The target of a request")
struct TargetTests {
    @Test(
        "Path and query are those that the HTTP library finds",
        arguments: [
            "", "/", "/?", "//a", "/a/", "/a?b=c", "/a?b=c?d", "/a?b#c", "/a#b", "/a#b?c", "/a%3Fb?c=%23", "/é?é=é",
            "*",
        ])
    func parts(target: String) {
        let request = HTTPRequest(method: .get, scheme: "http", authority: "test", path: target)
        #expect(String(Substring(request.pathBytes)) == URI(target).path)
        #expect(String(Substring(request.queryBytes)) == URI(target).query ?? "")
    }

    @Test("A target with a host is not reduced to its path here: HTTP/2 allows none, and `HTTP1Rules` converts it")
    func absolute() {
        let request = HTTPRequest(method: .get, scheme: "http", authority: "test", path: "http://test/a?b")
        #expect(String(Substring(request.pathBytes)) == "http://test/a")
    }
}
