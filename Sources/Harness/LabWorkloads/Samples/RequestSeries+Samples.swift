package import ACSWorkloads

extension RequestSeries {
    /// Creates todos with the keys of `SampleRows`.
    package static func sampleTodos(from first: Int) -> Self {
        Self { HTTPRequestText.create(SampleRows.key(first + $0)) }
    }

    /// Reads of the first `count` `SampleRows`. Each path is `start` and a key. Each round begins at another row.
    package static func sampleReads(_ start: String, count: Int, round: Int) -> Self {
        Self { HTTPRequestText.get(start + SampleRows.key((round * 104_729 + $0) % count)) }
    }

    /// Pages of `SampleRows` in the collection `notes`, by their time. Their first rows are scattered over `starts`.
    package static func samplePages(starts: Range<Int>, limit: Int, round: Int) -> Self {
        Self { number in
            let time: String = SampleRows.time(starts.lowerBound + (round * 104_729 + number * 7_919) % starts.count)
            return HTTPRequestText.get("/api/notes?created_at:gte=\(time)&sort=created_at&limit=\(limit)")
        }
    }
}
