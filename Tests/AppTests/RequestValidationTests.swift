import ACSTestSupport
import Foundation
import HTTPTypes
import HummingbirdCore
import NIOCore
import Testing
import Transport

@testable import ACSAPIValues
@testable import ACSOperations
@testable import AutoClusterSync

@Suite("The checks of a request")
struct RequestValidationTests {
    let api = RESTFixture()

    @Test(
        "Each fault of a body has a message of its own",
        arguments: [
            (
                .post, "{}",
                [
                    "body: expected required property extern_id to be present",
                    "body: expected required property todo to be present",
                ]
            ),
            (.post, "[]", ["body: expected object"]),
            (
                .post, #"{"extern_id":null,"todo":"","x":2}"#,
                ["body.extern_id: expected string", "body.todo: expected length >= 1", "body.x: unexpected property"]
            ),
            (
                .post, #"{"extern_id":"\#(String(repeating: "x", count: 81))","todo":"x"}"#,
                ["body.extern_id: expected length <= 80"]
            ),
            (
                .put, #"{"completed":1,"id":"1","created_at":5}"#,
                ["body.completed: expected boolean", "body.id: expected integer", "body.created_at: expected string"]
            ),
        ] as [(HTTPRequest.Method, String, [String])])
    func messages(method: HTTPRequest.Method, body: String, faults: [String]) async throws {
        let answer = try await api.send(method, method == .post ? "/todos" : "/todos/1", body)
        #expect(answer.isProblem(422) && Set(answer.faults) == Set(faults), "\(answer.faults)")
    }

    @Test(
        "What is no JSON is a 400 at body",
        arguments: [
            "{", "}", "{]", "[1,]", #"{"a":1,}"#, #"{"a" 1}"#, #"{a:1}"#, #"{'a':1}"#, "{} {}", "{}x", "nul", "tru",
            "True", " ",
            "01", "1.", ".5", "-", "+1", "1e", "1e+", "0x1", "NaN", "Infinity", "1e999", "-1e999", #""abc"#, #""\x""#,
            #""\u12""#,
            #""\u12G4""#, #""\ud800""#, #""\udc00""#, #""\ud800\ud800""#, #""\ud800x""#, #""\ud800\n""#, "\"a\nb\"",
            "\"\u{0}\"",
            #"{"a":1,"a":2}"#, #"{"a":1,"\u0061":2}"#, "\u{feff}\u{feff}{}", "/**/{}", "[", #"{"a":"#, "\"\\",
            String(repeating: "[", count: 65) + String(repeating: "]", count: 65),
            String(repeating: "[", count: 60_000),
            String(repeating: #"{"a":"#, count: 10_000), "[" + String(repeating: "0,", count: 20_000) + "0]",
        ])
    func malformed(body: String) async throws {
        let answer = try await api.send(.post, "/todos", body)
        #expect(answer.isProblem(400) && answer.errors.count == 1, "\(answer.text)")
        #expect(answer.errors.first?["location"] as? String == "body")
    }

    @Test("Nesting up to the bound is read, and refused as an object")
    func nesting() async throws {
        let body = String(repeating: "[", count: 64) + String(repeating: "]", count: 64)
        #expect(try await api.send(.post, "/todos", body).isProblem(422))
    }

    @Test("No body is a 400 without a location, whatever its type", arguments: ["application/json", "text/plain", nil])
    func noBody(type: String?) async throws {
        for body in [nil, ""] as [String?] {
            let answer = try await api.send(.post, "/todos", body, type: type)
            #expect(answer.isProblem(400) && answer.errors.isEmpty)
        }
    }

    @Test("Odd forms of JSON's content types are taken, and none at all; what only looks like one is not")
    func contentTypes() async throws {
        let types = [
            "application/json ;x=y", "application/merge-patch+json", "application/json;\u{301}a=b",
            "\tapplication/json\t", nil,
        ]
        for (index, type) in types.enumerated() {
            let answer = try await api.send(.post, "/todos", #"{"extern_id":"\#(index)","todo":"x"}"#, type: type)
            #expect(answer.status == 201, "\(type ?? "none")")
        }
        for type in [
            "json", "", "text/json", "application/json\u{37e}a", "rubbish+json", "application/+json", "/json",
            "application/js on", "a/b/json",
        ] {
            let answer = try await api.send(.post, "/todos", #"{"extern_id":"x","todo":"x"}"#, type: type)
            #expect(answer.isProblem(415) && answer.errors.first?["location"] as? String == "body", "\(type)")
        }
    }

    @Test("A body is a 413 when it is too long, or only says so")
    func wrongLength() async throws {
        let limit = HTTPLimits().maximumBodyBytes
        let long = [UInt8](repeating: 0x20, count: limit + 1)
        #expect(try await api.send(.post, "/todos", bytes: long, length: 10).isProblem(413))
        #expect(try await api.send(.post, "/todos", bytes: Array("{}".utf8), length: limit + 1).isProblem(413))
    }

    @Test("Answers to absurd requests stay small")
    func boundedAnswers() async throws {
        let name = String(repeating: "n", count: 30_000)
        let many = "{" + (0..<5000).map { #""p\#($0)":0"# }.joined(separator: ",") + "}"
        for body in [#"{"\#(name)":1}"#, #"{"extern_id":"\#(name)","todo":"\#(name)"}"#, many] {
            let answer = try await api.send(.post, "/todos", body)
            #expect(answer.isProblem(422) && answer.bytes.count < 30_000 && answer.errors.count <= 100)
        }
    }

    @Test("The parser keeps texts to the byte and agrees with Foundation on what is JSON")
    func parser() throws {
        let text = #"{"\u00e9":1.50,"e\#u{301}":[true,false,null,-0,1E5,"\u0000"],"":{}}"#
        let value = try JSONParser.parse(Array(text.utf8))
        var buffer = ByteBuffer()
        buffer.writeJSON(value)
        #expect(
            Array(buffer.readableBytesView)
                == Array("{\"\u{e9}\":1.50,\"e\u{301}\":[true,false,null,-0,1E5,\"\\u0000\"],\"\":{}}".utf8))
        let many = "{" + (0..<40).map { #""k\#($0)":0"# }.joined(separator: ",")
        #expect(throws: Never.self) { try JSONParser.parse(Array((many + "}").utf8)) }
        #expect(throws: JSONSyntaxError.self) { try JSONParser.parse(Array((many + #","k39":0}"#).utf8)) }
    }

    @Test("5,000 mutated bodies are answered, each with JSON")
    func mutations() async throws {
        let samples = [
            #"{"extern_id":"a\u00e9\ud83d\ude00","todo":"text \"x\" \\ é","$schema":"s"}"#,
            #"{"todo":null,"completed":true}"#, #"[1,-2.5e+3,{"a":[[],{}]},"\n",true,false,null]"#,
        ].map { Array($0.utf8) }
        var mutator = Mutator(seed: 42, samples: samples, tokens: ["{", "}", "\"", ",", ":"].map { Array($0.utf8) })
        for _ in 0..<5_000 {
            let answer = try await api.send(.post, "/todos", bytes: mutator.next())
            #expect([201, 409, 400, 422].contains(answer.status) && answer.json != nil)
        }
    }
}
