/// The kind of lines between the nodes. It chooses the timers of the engines and of the transport.
public enum NetworkProfile: String, Hashable, Sendable, CaseIterable {
    /// Fast lines whose traffic is free. Failures show within seconds.
    case lan
    /// Slow or metered lines. An idle node sends little, and failures show within about a minute.
    case wan
}
