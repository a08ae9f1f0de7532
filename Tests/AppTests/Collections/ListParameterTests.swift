@testable import ACSNodeConfiguration
@testable import ACSOperations
import Foundation
import HTTPTypes
import Testing

@Suite("Parameters of lists, views, and automatic fields", .serialized)
struct ListParameterTests {
    private static let declarations: String = """
        collections:
          notes: {fields: {text: string, size: integer, tags: set}}
          odd: {fields: {q: string, offset: integer, group: string, format: string, sort: string}}
          people:
            fields:
              mail: {type: string, format: email}
              page: {type: string, format: uri}
              changed: {type: timestamp, auto: updated}
        views:
          endless: {sql: "WITH RECURSIVE n(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM n) SELECT id FROM n"}
          huge: {sql: "SELECT 1 AS id, zeroblob(20000000) || 'x' AS text"}
          twins: {sql: "SELECT 1 AS id FROM notes"}
          long: {sql: "SELECT id, printf('%.2000c', 'x') || id AS text FROM notes"}
        """

    /// Each line is a method, a path, any body, `->`, the status, and any text that the answer has.
    private func expect(_ lines: String, then more: (ServedCollection) async throws -> Void = { _ in }) async throws {
        try await ServedCollection.with(.records, declaring: Self.declarations) { served in
            for line in lines.split(separator: "\n") {
                let sides: [[String]] = zip(line.components(separatedBy: " -> "), [2, 1]).map { side, count in
                    side.split(separator: " ", maxSplits: count).map(String.init)
                }
                let method: HTTPRequest.Method = try #require(HTTPRequest.Method(sides[0][0]))
                let answer: Answer = try await served.send(method, sides[0][1], sides[0].dropFirst(2).first)
                let hasText: Bool = sides[1].count == 1 || answer.text.contains(sides[1][1])
                #expect(String(answer.status) == sides[1][0] && hasText, "\(line): \(answer.text.prefix(400))")
            }
            try await more(served)
        }
    }

    @Test("Bad input gets a clear answer")
    func badInput() async throws {
        try await expect(
            """
            GET /api/notes?total=count,sum:size -> 200 [{"count":0,"sum_size":null}]
            PUT /api/notes/a {"size": 9223372036854775807} -> 201
            PUT /api/notes/b {"size": 1} -> 201
            GET /api/notes?total=sum:size -> 422 integer overflow
            GET /api/notes?total=sum:size&limit=1 -> 422 integer overflow
            GET /api/notes?total=max:size -> 200 [{"max_size":9223372036854775807}]
            GET /api/notes?offset=1000000000 -> 200 []
            GET /api/notes?offset=1000000001 -> 422 expected 0 to 1000000000
            GET /api/notes?offset=99999999999999999999 -> 422 query.offset
            GET /api/notes?offset=-1 -> 422 query.offset
            GET /api/notes?q=a+b+c+d+e+f+g+h+i+j+k+l+m+n+o+p -> 200 []
            GET /api/notes?q=a+b+c+d+e+f+g+h+i+j+k+l+m+n+o+p+q -> 422 at most 16 words
            GET /api/notes?q=%27%29+OR+1-- -> 200 []
            GET /api/notes?group=size%22%29-- -> 422 query.group
            GET /api/notes?group=size:day -> 422 query.group
            GET /api/notes?total=hex:size -> 422 query.total
            GET /api/notes?total=sum:text -> 422 does not apply to the type string
            GET /api/notes?total=count,count -> 422 two columns
            GET /api/notes?group=text&sort=size -> 422 query.sort
            GET /api/notes?group=text&fields=text -> 422 query.fields
            GET /api/notes?tags=black -> 422 :has
            GET /api/notes?format=xml -> 422 expected json or csv
            """)
    }

    @Test("A view that is endless, fails or repeats an id gets a clear answer, and so does a write to a view")
    func badViews() async throws {
        try await expect(
            """
            GET /api/endless?limit=1 -> 503 took too long
            PUT /api/notes/a {} -> 201
            PUT /api/notes/b {} -> 201
            GET /api/huge -> 422 too big
            GET /api/twins?limit=1 -> 422 the same id
            GET /api/twins/1 -> 422 the same id
            GET /api/long/a -> 200 {"id":"a","text":"xxx
            GET /api/twins/2 -> 404
            POST /api/twins {} -> 405
            DELETE /api/twins/1 -> 405
            GET /events/twins -> 404
            """)
    }

    @Test("A view that is sorted by long values has short links")
    func longCursors() async throws {
        try await expect(
            """
            PUT /api/notes/a {} -> 201
            PUT /api/notes/b {} -> 201
            PUT /api/notes/c {} -> 201
            """
        ) { served in
            var (ids, next): ([String], String?) = ([], "/api/long?sort=-text&limit=1")
            while let path = next, ids.count < 4 {
                #expect(path.utf8.count < 100)
                let answer: Answer = try await served.send(.get, path)
                ids += try served.ids(in: answer)
                next = answer.headers[.link].map { String($0.dropFirst().prefix { $0 != ">" }) }
            }
            #expect(ids == ["c", "b", "a"])
        }
    }

    @Test("A declared field wins over a parameter of its name, which an underscore reaches")
    func names() async throws {
        try await expect(
            """
            PUT /api/odd/a {"q": "green tea", "offset": 1, "group": "x", "format": "csv", "sort": "z"} -> 201
            PUT /api/odd/b {"q": "tea", "offset": 0, "group": "x"} -> 201
            GET /api/odd?q=tea&fields=id -> 200 [{"id":"b"}]
            GET /api/odd?_q=tea&fields=id -> 200 [{"id":"a"},{"id":"b"}]
            GET /api/odd?offset=1&fields=id -> 200 [{"id":"a"}]
            GET /api/odd?_offset=1&fields=id -> 200 [{"id":"b"}]
            GET /api/odd?group=x&_group=group -> 200 [{"group":"x","count":2}]
            GET /api/odd?format=csv&fields=id -> 200 [{"id":"a"}]
            GET /api/odd?_format=csv&fields=offset -> 200 "a",1
            GET /api/odd?sort=sort&fields=id -> 200 [{"id":"b"},{"id":"a"}]
            GET /api/odd?sort:eq=z&fields=id -> 200 [{"id":"a"}]
            """)
    }

    @Test("A string has its format, and each write sets an automatic time")
    func formatsAndTimes() async throws {
        try await expect(
            """
            PUT /api/people/a {"changed": "2001-01-01T00:00:00Z"} -> 422 body.changed
            PUT /api/people/a {"mail": "a+b@example.org", "page": "urn:isbn:0"} -> 201
            GET /api/people?changed:gt=2002-01-01T00:00:00Z&fields=id -> 200 [{"id":"a"}]
            PATCH /api/people/a {"mail": "a@example"} -> 422 name@example.org
            PATCH /api/people/a {"mail": "a b@example.org"} -> 422 body.mail
            PATCH /api/people/a {"mail": "a@b@example.org"} -> 422 body.mail
            PATCH /api/people/a {"page": "example.org/page"} -> 422 https://example.org/page
            POST /admin/import/people {"records": [{"id": "b", "changed": "2001-01-01T00:00:00Z"}, {"id": "c"}]} -> 200
            GET /api/people?changed:gt=2002-01-01T00:00:00Z&fields=id -> 200 [{"id":"a"},{"id":"c"}]
            GET /api/people/b -> 200 "changed":"2001-01-01T00:00:00.000Z"
            PATCH /api/people/b {"mail": null} -> 200
            GET /api/people?changed:gt=2002-01-01T00:00:00Z&total=count -> 200 [{"count":3}]
            """)
    }

    @Test(
        "A fault of a view, an owner or an automatic field names its cause",
        arguments: [
            ("a: {fields: {b: {type: string, auto: updated}}}", "", "expected user for the type string"),
            ("a: {fields: {b: {type: timestamp, auto: user}}}", "", "expected updated for the type timestamp"),
            ("a: {fields: {b: {type: integer, auto: user}}}", "", "does not apply to the type integer"),
            ("a: {fields: {b: {type: string, auto: user, max_length: 9}}}", "", "leave out max_length"),
            ("a: {fields: {b: {type: string, auto: user}}, owner: b}", "", "expected one without auto"),
            ("a: {fields: {b: string}, owner: b}", "", "confines nobody without access"),
            ("a: {}", "v: {sql: SELECT id FROM a, owner: id}", "confines nobody without access"),
            ("a: {fields: {b: {type: timestamp, auto: updated, required: true}}}", "", "each write sets this field"),
            ("a: {fields: {b: {type: string, format: phone}}}", "", "email or uri"),
            ("a: {fields: {b: integer}, owner: b}", "", "a declared field of the type string"),
            ("a: {fields: {b: string}, owner: b, access: {read: [owner]}}", "", "needs node.http.jwt"),
            ("a: {}", "a: {sql: SELECT 1 AS id}", "a collection has this name"),
            ("a: {}", "v: {sql: SELECT id FROM a, owner: b}", "expected a column with texts"),
            ("a: {}, b: {access: {read: []}}", "v: {sql: SELECT a.id FROM a JOIN b USING (id)}", "the guarded b"),
        ])
    func faults(collections: String, views: String, cause: String) throws {
        let path: String = temporaryPath()
        try "collections: {\(collections)}\nviews: {\(views)}\n".write(toFile: path, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(atPath: path) }
        let error: ConfigurationError = try #require(throws: ConfigurationError.self) {
            try Settings.resolve(flagValues(config: path))
        }
        #expect(error.description.contains(cause), "\(error)")
    }
}
