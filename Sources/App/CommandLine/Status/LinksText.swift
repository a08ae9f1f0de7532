internal import ACSAPIValues
internal import ACSOperations

/// The `links` of `/health/info`, for people.
struct LinksText {
    /// A blocked port of one node shows on all its links.
    private static let maxAdvice: Int = 5

    let links: [JSONObject]

    init(info: JSONObject) { links = info.objects("links") }

    /// The links that are not direct.
    var faults: [JSONObject] { links.filter { $0["advice"] != nil } }

    /// The causes of the faults, each with its remedy.
    var advice: [String] {
        let all: [String] = links.compactMap { $0.string("advice") }.map { $0 + "." }
        guard all.count > Self.maxAdvice else { return all }
        return Array(all.prefix(Self.maxAdvice)) + ["And \(all.count - Self.maxAdvice) more: see 'status --json'."]
    }

    /// The state of the link to a member, in words.
    func state(of name: String) -> String? {
        guard let state = links.first(where: { $0.string("name") == name })?.string("state") else { return nil }
        return state == "only_tcp" ? "only TCP" : state.split(separator: "_").joined(separator: " ")
    }
}
