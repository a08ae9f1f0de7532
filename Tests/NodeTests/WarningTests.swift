import ACSCluster
import ACSStore
import Testing
import Transport

@testable import ACSMembership
@testable import AutoClusterSyncNode

@Suite("Warnings")
struct WarningTests {
    private func member(_ tag: String?, _ status: MemberStatus = .alive, isAgent: Bool = false) throws -> Member {
        var tags = MemberTags()
        tags.values[MemberTags.Key.warnings] = tag
        tags.values[MemberTags.Key.version] = tag
        return Member(
            name: "till", nodeID: isAgent ? nil : NodeID(1), address: try #require(PeerAddress("127.0.0.1:1")),
            tags: tags, incarnation: 1, status: status, isConfirmed: true, isReplaced: false, lastSeen: nil,
            statusChangedAt: .zero)
    }

    @Test("Only a running node that announces none is well")
    func unknown() throws {
        #expect(try member("none").warnings == [])
        #expect(try member(nil).warnings == nil && member("none", isAgent: true).warnings == nil)
        for status in [MemberStatus.suspect, .failed, .left] {
            #expect(try member("none", status).warnings == nil)
            #expect(try member("backup", status).warnings?.map(\.kind) == ["backup"])
        }
        #expect(
            try member("restarts", .failed).warnings?[0].message
                == "The node till last reported that it keeps restarting.")
    }

    @Test("A kind of a later release shows, and no other text of a member does")
    func foreignText() throws {
        let warnings = try #require(try member("on_fire,clock,<b>,\u{1b}[2J,clock,é").warnings)
        #expect(warnings.map(\.kind) == ["on_fire", "clock", "more"])
        #expect(warnings[0].message == "The node till has the warning on_fire: see its own status.")
        #expect(try member("").warnings?.map(\.kind) == ["more"])
        #expect(try member((0..<100).map { "k\($0)" }.joined(separator: ",")).warnings?.count == Warning.maxCount + 1)
        #expect(try member("0.8.0").release == "0.8.0" && member("\u{1b}[2J").release == nil)
    }

    @Test("The tag is bounded, keeps the gravest kinds, and tells of the rest")
    func bound() {
        let values = WarningTag.values(of: WarningKind.allCases.filter { $0.predicate != nil })
        #expect(values.allSatisfy { $0.utf8.count <= WarningTag.maxBytes && $0.hasSuffix("more") })
        #expect(values.first?.hasPrefix("cannot_store,disk_space,") == true && values.last == "more")
        #expect(WarningTag.values(of: [.backup, .clock]) == ["backup,clock", "backup,more", "more"])
    }

    /// The seconds at which the announcement changes.
    private func changes(during seconds: Int, _ found: (Int) -> Set<WarningKind>) -> [Int] {
        var announcer = WarningAnnouncer()
        return (0..<seconds).filter { second in
            let before = announcer.kinds
            announcer.note(found(second), at: .zero + .seconds(second))
            return announcer.kinds != before
        }
    }

    @Test("A lasting warning changes the announcement twice, and a passing or a local one never")
    func announcing() {
        #expect(changes(during: 100) { (5..<50).contains($0) ? [.cannotStore] : [] } == [5, 50])
        #expect(changes(during: 100) { $0 < 50 ? [.notSynced] : [] } == [10, 50])
        #expect(changes(during: 100) { $0 % 10 < 9 ? [.notSynced, .memberDown] : [] }.isEmpty)
        #expect(changes(during: 100) { $0 < 5 || (20..<50).contains($0) ? [.waitingEdits] : [] } == [30, 50])
    }

    @Test("What the store has dropped is a warning for an hour, and damage for two")
    func findings() {
        var (findings, changes) = (RecentFindings(), OutsideChanges(damaged: 1))
        changes.dropped = ["the index mine"]
        findings.note(changes, at: .zero)
        findings.note(OutsideChanges(edited: 1), at: .zero + .seconds(100))
        let kinds = [3_599, 3_600, 7_200].map { findings.warnings(at: .zero + .seconds($0)).map(\.kind) }
        #expect(kinds == [["dropped", "damaged"], ["damaged"], []])
    }

    @Test("The certificate and the login keys are warnings from the thresholds of their alerts")
    func credentials() {
        func state(end: Int? = nil, keys: (count: Int, age: Duration)? = nil) -> ProgramState {
            ProgramState(reloadFaults: [], rolesWithTokens: [], certificateEnd: end, loginKeys: keys)
        }
        #expect(state().certificateWarning(at: 0) == nil && state().loginKeysWarning == nil)
        #expect(state(end: 604_800).certificateWarning(at: 0) == nil)
        #expect(state(end: 604_799).certificateWarning(at: 0)?.kind == "certificate")
        #expect(state(end: 1).certificateWarning(at: 2_000)?.message.contains("has ended") == true)
        for (count, seconds) in [(0, 60), (1, 3_600)] {
            #expect(state(keys: (count, .seconds(seconds))).loginKeysWarning == nil)
            #expect(state(keys: (count, .seconds(seconds + 1))).loginKeysWarning?.kind == "login_keys")
        }
    }

    @Test("A warning that comes and goes soon stays announced, and still ends", arguments: [2, 7, 60, 250])
    func flapping(period: Int) throws {
        let found = Set(stride(from: 0, to: 7_200, by: period)).union([8_200])
        let seconds = changes(during: 8_300) { found.contains($0) ? [.cannotStore] : [] }
        #expect(seconds.count <= 20 && seconds.suffix(2) == [8_200, 8_201])
        #expect(try #require(seconds.dropLast(2).last) <= 7_500)
    }

    @Test("A member's clock is named if it is ahead, or further behind than a full link explains")
    func memberClocks() {
        func message(_ lead: Int64) -> String? { ClockStatus.warning(ofMember: "till", lead: lead)?.message }
        let waits = "This node waits for the clock of till, which is"
        #expect(message(3_000) == "\(waits) 3 seconds ahead of this node's time.")
        #expect(message(-50_400_000) == "\(waits) 14 hours behind this node's time.")
        #expect(message(2_000) == nil && message(-30_000) == nil)
    }

    @Test("A round trip that the profile lan takes for a failure brings the advice of wan")
    func longLink() {
        let found = PeerWarnings.warnings(ofLongLinks: ["till": .milliseconds(600), "shop": .milliseconds(550)])
        let need = "for the answers of till, which take 600 ms: set cluster.profile: wan on all nodes"
        #expect(found == [Warning(kind: "long_link", message: "This node waits \(need).")])
        #expect(PeerWarnings.warnings(ofLongLinks: [:]) == [])
    }

    @Test("A wrong clock and an unconfirmed time are separate warnings")
    func clocks() {
        func kinds(_ state: ClockState, isConfirmed: Bool) -> [String] {
            let status = ClockStatus(state: state, isConfirmed: isConfirmed, milliseconds: 0, confirmedMilliseconds: 0)
            return status.warnings.map(\.kind)
        }
        #expect(kinds(.right, isConfirmed: true).isEmpty)
        #expect(kinds(.wrong(byMilliseconds: -5_000), isConfirmed: true) == ["clock"])
        #expect(kinds(.wrong(byMilliseconds: -5_000), isConfirmed: false) == ["clock", "unconfirmed_time"])
        #expect(kinds(.unconfirmed(leapMilliseconds: 5_000), isConfirmed: false) == ["unconfirmed_time"])
    }
}
