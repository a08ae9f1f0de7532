import ACSOperations
import ACSReplicatedData
import ACSStore
import Testing

@testable import ACSAPIValues
@testable import ACSNodeConfiguration
@testable import AutoClusterSync

@Suite("Declarations of collections")
struct DeclarationTests {
    private func text(_ field: String) -> String { "collections:\n  things:\n    fields:\n      \(field)\n" }

    @Test("every rule is read")
    func rules() throws {
        let fields = """
            order: {type: string, required: true, min_length: 1, max_length: 3, enum: [007, no], default: 007}
                  size: {type: integer, minimum: -1, maximum: 9223372036854775807, stored_as: old}
                  more: {type: json, default: {a: [1, "1", null]}}
                  stock: {type: counter, minimum: 0}
                  tags: {type: set, default: [a]}
                indexes: [[order, created_at], size]
                history: 2h
                history_size: 1MiB
            """
        let declaration = try #require(readSettings(text(fields)).settings.collections.first)
        let expected = """
            {"fields": {"order": {"type": "string", "required": true, "default": "007", "min_length": 1, "max_length": 3,
              "enum": ["007", "no"]},
             "size": {"type": "integer", "required": false, "minimum": -1, "maximum": 9223372036854775807, "stored_as": "old"},
             "more": {"type": "json", "required": false, "default": {"a": [1, "1", null]}},
             "stock": {"type": "counter", "required": false, "minimum": 0},
             "tags": {"type": "set", "required": false, "default": ["a"]}},
             "indexes": [["order", "created_at"], ["size"]], "history": 7200, "history_size": 1048576}
            """
        #expect(try JSONValue.object(JSONObject(declaration.json)) == JSONValue(parsing: expected.utf8))
        #expect(
            CollectionDeclaration(JSONObject([("name", "things")] + declaration.json))?.fields == declaration.fields)
    }

    @Test("search shows, and changes the digest, only if it is true", arguments: [true, false])
    func search(isOn: Bool) throws {
        let plain = try readSettings("collections: {a: {}}").settings.collections
        let given = try readSettings("collections: {a: {search: \(isOn)}}").settings.collections
        let declaration = try #require(given.first)
        let isShown = declaration.json.contains { $0.0 == "search" }
        let hasOtherDigest = given.digest != plain.digest
        #expect(declaration.layout.hasSearchIndex == isOn)
        #expect(isShown == isOn)
        #expect(hasOtherDigest == isOn)
    }

    @Test(
        "a fault of ttl, history, write concern, access or a role names its cause",
        arguments: [
            ("collections: {a: {search: name}}", "expected boolean"),
            ("collections: {a: {ttl: 0}}", "expected a duration"),
            ("collections: {a: {history: never}}", "from 1s to 36500d"),
            ("collections: {a: {history: }}", "from 1s to 36500d"),
            ("collections: {a: {history_size: 1GiB}}", "needs history"),
            ("collections: {a: {history: 7d, history_size: 1023KiB}}", "from 1MiB to 1024GiB"),
            ("collections: {a: {write_concern: most}}", "majority, all"),
            ("collections: {a: {ttl: 1m, fields: {Expires_At: string}}}", "leave that field out"),
            ("collections: {a: {fields: {b: {type: timestamp, stored_as: _expires}}}}", "with a letter first"),
            ("collections: {a: {access: }}", "found nothing"),
            ("collections: {a: {access: {list: [b]}}}", "unknown key"),
            ("node: {http: {roles: {public: {tokens_file: a}}}}", "not public"),
            ("node: {http: {roles: {a: }}}", "either token or tokens_file"),
            ("node: {http: {roles: {a: {file: b}}}}", "expected one of token, tokens_file"),
        ])
    func optionFaults(yaml: String, cause: String) {
        #expect(settingsFaults(yaml).map { $0.message.contains(cause) } == [true], "\(settingsFaults(yaml))")
    }

    @Test(
        "a fault names its key, its line and its cause",
        arguments: [
            ("a: text", "fields.a (line 4): expected a type, one of"),
            ("a:", "fields.a (line 4): expected a type"),
            ("a: {type: counter, max_length: 3}", "fields.a.max_length (line 4): does not apply to the type counter"),
            ("a: {type: set, minimum: 1}", "fields.a.minimum (line 4): does not apply to the type set"),
            ("a: {type: set, default: [1]}", "expected string"),
            ("a: {type: string, unique: true}", "fields.a.unique (line 4): not possible without a leader"),
            ("a: {type: string, maximum: 3}", "fields.a.maximum (line 4): does not apply to the type string"),
            ("a: {type: integer, minimum: 2, maximum: 1}", "expected minimum <= maximum"),
            ("a: {type: string, min_length: 2, max_length: 1}", "expected min_length <= max_length"),
            ("a: {type: integer, minimum: 1, default: 0}", "fields.a.default (line 4): expected number >= 1"),
            ("a: {type: timestamp, default: now}", "fields.a.default (line 4): expected a time"),
            ("\"a b\": string", "expected a name"),
            ("ID: string", "every record has this member"),
            ("a: string\n      A: string", "fields.A (line 5): expected a name that differs from a"),
            ("a: string\n      b: {type: string, stored_as: a}", "is stored under the same name as a"),
            ("a: string\n    indexes: [[b]]", "indexes[0][0] (line 5): expected a declared field"),
            ("a: string\n  todos: {}", "collections.todos (line 5): the node needs this name"),
            ("a: string\n  things: {}", "collections.things (line 5): expected once"),
        ])
    func fault(field: String, message: String) {
        let faults = settingsFaults(text(field)).map(\.description)
        #expect(faults.count == 1 && faults.allSatisfy { $0.contains(message) }, "\(faults)")
    }

    @Test("the digest follows the rules, and not the order of the fields")
    func digest() throws {
        let digests = try [
            "a: json\n      b: json", "b: json\n      a: json", "a: json\n      b: {type: json, required: true}",
        ]
        .map { try readSettings(text($0)).settings.collections.digest }
        #expect(digests[0] != nil && digests[0] == digests[1] && digests[0] != digests[2])
    }

    @Test("an integer may have any spelling of JSON, and is never rounded")
    func integers() {
        let whole = ["5.0", "-0.0", "1.5e3", "100e-2", "0e99", "-9223372036854775808.0"]
        #expect(whole.map { Int64(jsonNumber: $0) } == [5, 0, 1_500, 1, 0, .min])
        let others = ["0.5", "1.0000000000000000001", "9223372036854775808", "1e19", "1e-99999"]
        #expect(others.compactMap { Int64(jsonNumber: $0) } == [])
    }

    @Test("a merge patch follows RFC 7396")
    func mergePatch() {
        let value: JSONValue = ["a": ["b": 1, "c": 2], "d": [1]]
        #expect(
            value.patched(by: ["a": ["b": .null], "d": ["e": ["f": .null]], "g": 3]) == [
                "a": ["c": 2], "d": ["e": [:]], "g": 3,
            ])
    }
}
