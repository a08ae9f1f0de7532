/// The transports of this program. Tests of clusters run once over each.
enum Transports {
    static let all = ["udp", "zmq"]

    /// All pairs of different transports, in both orders.
    static var pairs: [[String]] {
        all.flatMap { first in all.filter { $0 != first }.map { [first, $0] } }
    }
}
