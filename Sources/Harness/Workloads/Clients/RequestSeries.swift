/// The requests of a load, each made from its number. Only optimised modules define a series, so that no unoptimised closure
/// runs for each request.
package struct RequestSeries: Sendable {
    /// Numbers count from 0.
    package let text: @Sendable (_ number: Int) -> [UInt8]

    package init(text: @escaping @Sendable (_ number: Int) -> [UInt8]) { self.text = text }

    /// The same bytes for every number.
    package static func repeating(_ request: [UInt8]) -> Self { Self { _ in request } }

    /// The same GET for every number.
    package static func reads(_ path: String) -> Self { repeating(HTTPRequestText.get(path)) }

    /// GETs with a bearer token. Each path is `start` and a number below `count`.
    package static func reads(_ start: String, count: Int, token: String) -> Self {
        let headers: String = "Host: localhost\r\nAuthorization: Bearer \(token)\r\n\r\n"
        return Self { Array("GET \(start)\($0 % count) HTTP/1.1\r\n\(headers)".utf8) }
    }

    /// Lists of 50 to 150 items. `start` ends with `?` or `&`.
    package static func lists(_ start: String) -> Self { Self { HTTPRequestText.list(start, $0) } }

    /// Creates todos. Each key is `prefix` and a number.
    package static func todos(_ prefix: String, from first: Int = 0, text: String = "Buy groceries and cook dinner")
        -> Self
    {
        Self { HTTPRequestText.create("\(prefix)\(first + $0)", text) }
    }

    /// Creates records with the fields of a todo. Each id is `prefix` and a number.
    package static func notes(_ prefix: String, at path: String = "/api/notes") -> Self {
        Self {
            let body: String = #"{"id":"\#(prefix)\#($0)","todo":"Buy groceries and cook dinner","completed":false}"#
            return HTTPRequestText.write("POST", path, body)
        }
    }

    /// Completes `count` todos from `todo-0` on, then reopens them, and so on. It goes on after `earlier` such requests,
    /// so that each one changes its todo.
    package static func completions(count: Int, after earlier: Int) -> Self {
        Self { HTTPRequestText.complete("todo-\((earlier + $0) % count)", ((earlier + $0) / count).isMultiple(of: 2)) }
    }

    /// Creates the records of the collection `pages` that `pageViews` changes.
    package static let pages = Self {
        HTTPRequestText.write("POST", "/api/pages", #"{"id":"page-\#($0)","title":"About our teas","views":0}"#)
    }

    /// Sets or increments the field `views` of `count` pages, in a scattered order that depends on the round.
    package static func pageViews(count: Int, round: Int, isIncrement: Bool) -> Self {
        Self { number in
            let id: Int = (round * 104_729 + number * 7_919) % count
            let value: String = isIncrement ? #"{"$add":1}"# : "\(number)"
            return HTTPRequestText.write("PATCH", "/api/pages/page-\(id)", #"{"views":\#(value)}"#)
        }
    }

    /// The increments of `pageViews`, each with an `Idempotency-Key` in the form of a UUID. Each round has other keys.
    /// `isOrdered`: the keys are of version 7 and ascend, as those of the JavaScript client do.
    package static func keyedPageViews(count: Int, round: Int, isOrdered: Bool) -> Self {
        let plain: Self = pageViews(count: count, round: round, isIncrement: true)
        return Self { number in
            let middle: String = isOrdered ? "\(1_000 + number / 16 % 9_000)-7000" : "0000-4000"
            let key: String = "\(10_000_000 + round)-\(middle)-8000-\(100_000_000_000 + number)"
            var request: [UInt8] = plain.text(number)
            let lineEnd: Int = request.firstIndex(of: UInt8(ascii: "\r")) ?? 0
            request.insert(contentsOf: "\r\nIdempotency-Key: \(key)".utf8, at: lineEnd)
            return request
        }
    }

    /// One writer's share of the creates for these sensors. Each has the time of `clock`, for `QueryReaders`.
    package static func readings(of sensors: Range<Int>, writer: Int, writerCount: Int, clock: Stopwatch) -> Self {
        Self { number in
            let sensor: Int = sensors.lowerBound + (number * writerCount + writer) % sensors.count
            let body: String = #"{"sensor":\#(sensor),"sent":\#(Int(clock.seconds * 1e6))}"#
            return HTTPRequestText.write("POST", "/api/readings", body)
        }
    }
}
