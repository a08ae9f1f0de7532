import Testing

@testable import ACSBenchmarks

@Suite("The advice between two hosts")
struct HostsAdviceTests {
    private static func link(trip: Double = 20, loss: Double = 0, rate: Double = 50_000) -> HostsFindings {
        HostsFindings(roundTripMilliseconds: [[trip]], lostPercentages: [loss], messageRates: [rate], bulkRates: [1])
    }

    private static func choice(_ findings: HostsFindings...) -> String {
        let answer = TransportsAnswer(
            transports: ["a", "b"], standard: "a", rounds: 1, sections: [findings.section],
            network: .hosts(listener: "there", faults: findings.map(\.fault)))
        return answer.advice.last ?? ""
    }

    @Test("The default stays where writes would gain nothing")
    func staying() {
        #expect(Self.choice(Self.link(), Self.link(rate: 500_000)).hasPrefix("Take a"))
        #expect(Self.choice(Self.link(trip: 0.4), Self.link(trip: 0.1)).hasPrefix("Take a"))
        #expect(Self.choice(Self.link(loss: 20), Self.link(trip: 200)).hasPrefix("Take a"))
    }

    @Test("The default stays where the other transport has the same losses, and repairs them slowly")
    func hiddenLosses() {
        var repairing: HostsFindings = Self.link()
        repairing.roundTripMilliseconds = [[20, 20, 20, 20, 20, 20, 20, 60, 250, 250]]
        #expect(Self.choice(Self.link(loss: 13.5), repairing).hasPrefix("Take a"))
    }

    @Test("Another transport is advised if the default is blocked, lossy, delayed or throttled")
    func changing() {
        for usual in [HostsFindings(fault: "blocked"), Self.link(loss: 20), Self.link(trip: 40), Self.link(rate: 500)] {
            #expect(Self.choice(usual, Self.link()).hasPrefix("Take b"))
        }
    }
}
