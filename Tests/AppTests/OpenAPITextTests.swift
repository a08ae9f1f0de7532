import HTTPTypes
import NIOCore
import Testing

@testable import ACSAPIValues
@testable import ACSOperations

extension OpenAPIDocument {
    /// The JSON text, parsed; null if it is none.
    var json: JSONValue {
        var text = OpenAPIText(self, .json)
        return (try? JSONValue(parsing: text.next(bytes: .max).readableBytesView, maximumValueCount: .max)) ?? .null
    }
}

@Suite("The text of the OpenAPI document")
struct OpenAPITextTests {
    /// The smallest pieces of a document with two paths.
    private func pieces(_ form: OpenAPIText.Form) throws -> [String] {
        let endpoints = ["a", "b"].map { name in
            Endpoint(
                ACSOperations.Operation(
                    id: name, method: .get, path: "/\(name)", tag: "t", summary: name,
                    answer: .init(status: .ok, note: name, schema: .object(named: name, [])))
            ) { _ in throw CancellationError() }
        }
        let api = API(title: "t", version: "1", endpoints: endpoints)
        var text = OpenAPIText(OpenAPIDocument(api, limits: HTTPLimits(), wantsToken: true), form)
        var pieces: [String] = []
        while !text.isAtEnd { pieces.append(String(buffer: try text.next(bytes: 1))) }
        return pieces
    }

    @Test("The pieces of JSON make one document")
    func json() throws {
        let all = try pieces(.json)
        guard case .object(let root) = try JSONValue(parsing: Array(all.joined().utf8)) else {
            throw CancellationError()
        }
        let objects = [
            root, root.object("paths"), root.object("components"), root.object("components").object("schemas"),
        ]
        let names = objects.map { $0.members.map(\.name).joined(separator: " ") }
        #expect(all.count == 12)
        #expect(
            names == [
                "openapi info servers tags paths components", "/a /b", "schemas securitySchemes", "a Problem Fault b",
            ])
    }

    @Test("The pieces of YAML name each object around them once")
    func yaml() throws {
        let starts = [
            "paths:\n  \"/a\":\n", "  \"/b\":\n", "components:\n  schemas:\n    a:\n", "    Problem:\n", "    Fault:\n",
            "    b:\n", "  securitySchemes:\n",
        ]
        let all = try pieces(.yaml)
        #expect(all.count == 12)
        for (piece, start) in zip(all.dropFirst(4), starts) { #expect(piece.hasPrefix(start)) }
    }
}
