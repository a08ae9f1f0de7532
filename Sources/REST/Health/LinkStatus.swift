internal import ACSAPIValues
internal import ACSMembership
internal import ACSOperations
internal import Transport

/// One entry of `links` in `/health/info`.
struct LinkStatus: Sendable, Equatable {
    static let schema: Schema = Schema.object(
        named: "MemberLink",
        [
            .required(
                "name", Schema.string().noted("The member, or the address of an unknown seed.").example("node-2")),
            .required("state", Schema.string(values: MemberLink.State.allCases.map(\.rawValue))),
            .required(
                "addr",
                Schema.string().noted("Its address, or that of a publisher out of reach.").example("10.0.0.2:7946")),
            .optional(
                "advice",
                Schema.string().noted("The cause and its remedy. Missing for a direct link.").example(
                    "Only TCP reaches node-2")),
        ])

    let json: JSONValue

    init(_ link: MemberLink, from local: LocalMember) {
        json = .object(ifAny: [
            "name": .string(link.name), "state": .string(link.state.rawValue), "addr": .string("\(link.address)"),
            "advice": link.advice(for: local).map(JSONValue.string),
        ])
    }
}
