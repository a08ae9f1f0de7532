package import ACSWorkloads

/// Writes each todo to several thin services, and so takes the place of a transport between them.
package struct ThinClient {
    private let services: [(posts: HTTPConnection, gets: HTTPConnection)]

    /// Opens two connections to each service. Their databases must be empty.
    package init(ports: [UInt16]) throws(BenchmarkError) {
        services = try ports.map { (port) throws(BenchmarkError) in
            (
                posts: try HTTPConnection(port: port, isWaiting: true),
                gets: try HTTPConnection(port: port, isWaiting: true)
            )
        }
    }

    /// Returns the milliseconds from the first POST until both other services show the todo. Rounds count from 0.
    package func write(round: Int) throws(BenchmarkError) -> Double {
        let (post, get) = (
            HTTPRequestText.create("round-\(round)"), HTTPRequestText.get("/todos/\(round + 1)")
        )
        let others = (1..<services.count).map { services[(round + $0) % services.count] }
        let stopwatch = Stopwatch()
        _ = try services[round % services.count].posts.ask(post)
        for other in others { try other.posts.send(post) }
        for other in others {
            try waitUntil(10, "the thin service has the todo", pause: 0) { () throws(BenchmarkError) in
                try other.gets.ask(get).status == 200
            }
        }
        let milliseconds = stopwatch.seconds * 1_000
        for other in others {
            try waitUntil(10, "the thin service answers") { () throws(BenchmarkError) in
                try other.posts.receive() != nil
            }
        }
        return milliseconds
    }
}
