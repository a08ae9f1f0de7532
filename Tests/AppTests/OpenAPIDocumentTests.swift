import AutoClusterSyncNode
import HTTPTypes
import NIOCore
import Testing

@testable import ACSAPIValues
@testable import ACSOperations
@testable import ACSREST
@testable import AutoClusterSync

@Suite("The OpenAPI document")
struct OpenAPIDocumentTests {
    private static let api = API.node(
        MemoryTodoService().endpoints(unsent: SharedRoom(maximum: 1)),
        health: HealthEndpoints(readiness: { .ready }, status: { .sample })
    ) { true }
    private static let operations = api.endpoints.map(\.operation)

    private func document(wantsToken: Bool = false) -> JSONValue {
        OpenAPIDocument(Self.api, limits: HTTPLimits(), wantsToken: wantsToken).json
    }

    /// Each operation with its path, method and description.
    private func described(_ document: JSONValue) throws -> [String: (path: String, method: String, JSONObject)] {
        var found: [String: (path: String, method: String, JSONObject)] = [:]
        for item in try document.object("paths").members {
            for method in try #require(item.value.asObject).members {
                let description = try #require(method.value.asObject)
                found[try #require(description.string("operationId"))] = (item.name, method.name, description)
            }
        }
        return found
    }

    @Test("Every operation is described once, at its path, with every status that it can answer with")
    func operations() throws {
        let described = try described(document())
        #expect(described.count == Self.operations.count)
        for operation in Self.operations {
            let (path, method, description) = try #require(described[operation.id])
            #expect(path.isSame(as: operation.path) && method.isSame(as: operation.method.rawValue.lowercased()))
            let statuses = try #require(description["responses"]?.asObject).members.compactMap { Int($0.name) }
            #expect(Set(statuses) == Self.api.statuses(of: operation, wantsToken: false), "\(operation.id)")
        }
    }

    @Test("The members of a todo that cannot be changed are read-only in an update, and no others")
    func readOnly() throws {
        let schemas = try document().object("components").object("schemas")
        let members = schemas.object("UpdateTodo").object("properties").members
        #expect(members.count >= 5)
        for member in members where member.name != "$schema" {
            let isReadOnly = member.value.asObject?["readOnly"] == true
            #expect(isReadOnly == ["id", "extern_id", "created_at"].contains(member.name), "\(member.name)")
        }
    }

    @Test("Every example of a body fits its own schema")
    func examples() throws {
        for operation in Self.operations {
            guard let body = operation.body else { continue }
            var faults = RequestFaults()
            body.check(body.sample, at: "body", &faults)
            #expect(faults.list.isEmpty, "\(operation.id)")
        }
    }

    @Test("A node that wants tokens says so, of everything but what probes ask")
    func tokens() throws {
        let secured = try described(document(wantsToken: true))
        for (id, operation) in secured {
            #expect((operation.2["security"] != nil) == !["health-ready", "health-live"].contains(id), "\(id)")
            let responses = try #require(operation.2["responses"]?.asObject)
            #expect((responses["401"] != nil) == !["health-ready", "health-live"].contains(id), "\(id)")
        }
        #expect(try described(document()).values.allSatisfy { $0.2["security"] == nil })
        #expect(try document().object("components")["securitySchemes"] == nil)
    }
}

extension JSONValue {
    fileprivate var asObject: JSONObject? {
        guard case .object(let object) = self else { return nil }
        return object
    }

    fileprivate func object(_ name: String) throws -> JSONObject { try #require(asObject?[name]?.asObject) }
}
