import ACSAPIValues
import Testing

@testable import ACSNodeConfiguration

@Suite("Shared declarations that only seem to confine users")
struct ClosedDeclarationTests {
    private func closed(_ yaml: String, http: String = "token: null") throws -> CollectionsFile {
        try readSettings("node: {http: {\(http), jwt: {secret_file: secret, roles_claim: roles}}}")
            .finished(hostName: "a").closing(CollectionsFile(text: yaml))
    }

    @Test("Without access, an owner or a team admits only the node's own tokens")
    func withoutAccess() throws {
        let yaml = """
            collections: {a: {fields: {b: string}, owner: b}, c: {fields: {b: string}, team: {field: b, claim: teams}}}
            views: {v: {sql: SELECT id FROM a, owner: id}}
            """
        let file = try closed(yaml)
        #expect((file.collections + file.views).map(\.readers) == [Access(), Access(), Access()])
        #expect(file.collections.map { $0.admission(to: [.create, .update, .delete]) } == [Access(), Access()])
        #expect(try closed(yaml, http: "tokens_file: tokens") == CollectionsFile(text: yaml))
    }

    @Test("Owner wins over authenticated, and a role that then reads only a part loses the right to create")
    func besideAuthenticated() throws {
        let access = "{read: [authenticated, owner], write: [manager]}"
        let file = try closed("collections: {a: {fields: {b: string}, owner: b, access: \(access)}}")
        let roles = CollectionDeclaration.Verb.allCases.map { file.collections[0].access(to: $0).roles }
        #expect(roles == [["owner"], [], ["manager"], ["manager"]])
    }
}
