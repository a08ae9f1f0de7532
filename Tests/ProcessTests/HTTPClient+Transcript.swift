import Foundation
import Testing

extension HTTPClient {
    /// Sends one request for each line, and checks its answer:
    ///
    ///     PATCH /api/products/tea {"price": 3} -> 200 {"price": 3}
    ///
    /// Behind the status may stand an object or an array that the answer must match, or words that it must contain.
    /// Without an arrow any success will do.
    func expect(_ transcript: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        for line in transcript.split(separator: "\n") {
            let sides = line.components(separatedBy: " -> ")
            let request = sides[0].split(separator: " ", maxSplits: 2).map(String.init)
            let answer = try await send(request[0], request[1], request.dropFirst(2).first)
            var isRight = answer.status < 300
            if let expected = sides.dropFirst().first {
                let text = String(expected.dropFirst(4))
                let hasText =
                    text.hasPrefix("{") || text.hasPrefix("[")
                    ? try answer.json?.matches(AnyJSON(parsing: text)) == true
                    : text.isEmpty || answer.text.contains(text)
                isRight = Int(expected.prefix(3)) == answer.status && hasText
            }
            let report = "\(sides[0].prefix(300)) -> \(answer.status) \(answer.text.prefix(1_000))"
            #expect(isRight, "\(report) Expected: \(sides.dropFirst())", sourceLocation: sourceLocation)
        }
    }

    /// All pages of a list, by their `Link` headers.
    func pages(_ first: String) async throws -> [[AnyJSON]] {
        var (path, pages) = (Optional(first), [[AnyJSON]]())
        while let next = path, pages.count < 100 {
            let answer = try await get(next)
            try #require(answer.status == 200, "\(next): \(answer.text)")
            pages.append(answer.json?.elements ?? [])
            path = answer.nextPage
        }
        return pages
    }
}

extension AnyJSON {
    init(parsing text: String) throws { self = try JSONDecoder().decode(Self.self, from: Data(text.utf8)) }

    /// Whether both are equal, apart from members that the objects of the pattern do not name.
    func matches(_ pattern: AnyJSON) -> Bool {
        switch (self, pattern) {
        case (.object(let own), .object(let wanted)): wanted.allSatisfy { own[$0.key]?.matches($0.value) == true }
        case (.array(let own), .array(let wanted)): own.elementsEqual(wanted) { $0.matches($1) }
        default: self == pattern
        }
    }
}
