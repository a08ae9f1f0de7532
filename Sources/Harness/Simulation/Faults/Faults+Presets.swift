/// The named sets of faults.
extension Faults {
    /// Sets of faults, by their names on the command line.
    package static let presets: [String: Faults] = [
        "none": Faults(), "loss": loss, "cuts": cuts, "crashes": crashes,
        "pauses": pauses, "distant": distant, "clocks": clocks, "tills": tills, "turns": turns, "images": images,
        "donors": donors, "bridges": bridges,
        "disks": disks, "names": names, "farewells": farewells, "moves": moves, "guests": guests,
        "hangs": hangs, "procedures": procedures, "outside": outside, "records": records,
        "sessions": sessions, "loads": loads, "repeats": repeats, "unsynced": unsynced, "early": early,
        "chaos": chaos,
    ]

    private static let loss = Faults {
        $0.loss = 0.05
        $0.duplication = 0.02
        $0.tailRate = 0.02
    }

    private static let cuts = Faults {
        $0.oneWayCuts = 2
        $0.bridgeCuts = 2
        $0.splits = 2
    }

    private static let crashes = Faults {
        $0.crashes = 6
        $0.powerLosses = 0.5
        $0.joinStorms = 0.5
        $0.leaves = 1
        $0.departures = 1
        $0.donorDeaths = 0.2
    }

    /// Nodes leave while their last acknowledged writes are still on the way.
    private static let farewells = Faults {
        $0.loss = 0.1
        $0.departures = 8
        $0.leaves = 2
        $0.pauses = 2
        $0.cutTime = .milliseconds(500)...(.seconds(5))
        $0.oneWayCuts = 2
        $0.bursts = 2
    }

    private static let bridges = Faults { $0.bridgeCuts = 6 }

    private static let donors = Faults {
        $0.crashes = 8
        $0.donorDeaths = 0.8
        $0.downTime = .seconds(2)...(.seconds(25))
    }

    private static let pauses = Faults { $0.pauses = 8 }

    /// Long paths, so that some message is always under way when a node is paused.
    private static let distant = Faults {
        $0.delay = .milliseconds(20)...(.milliseconds(60))
        $0.pauses = 30
    }

    private static let clocks = Faults {
        $0.clockJumps = 6
        $0.clockFreezes = 2
        $0.wrongClocks = 0.3
        $0.anyClock = 0.2
        $0.splits = 1
        $0.crashes = 10
        $0.drift = 200
        $0.clockSpread = .milliseconds(500)
    }

    /// Clocks fail together, as those of machines without a battery do, under records that expire.
    private static let tills: Faults = Faults {
        $0.clockBoots = 3
        $0.closingTimes = 0.3
        $0.sessions = 400
        $0.records = 0.3
        $0.sets = 0.5
        $0.quickGC = 0.5
        $0.anyClock = 0.2
        $0.crashes = 1
        $0.leaves = 1
        $0.splits = 1
        $0.loss = 0.02
        $0.drift = 100
        $0.clockSpread = .milliseconds(200)
    }

    /// Sites take turns, and lose, revert or evict disks in the middle of a round.
    private static let turns: Faults = Faults {
        $0.turns = 6
        $0.oldImages = 2
        $0.clockBoots = 0.3
        $0.closingTimes = 0.5
        $0.quickGC = 1
        $0.smallPages = 0.5
        $0.records = 0.4
        $0.sessions = 60
        $0.repeats = 20
        $0.evictions = 0.7
        $0.restoredBackups = 0.7
        $0.lostDisks = 0.3
        $0.crashes = 1
        $0.loss = 0.01
    }

    /// Tills get old images of their disks.
    private static let images: Faults = Faults {
        $0.oldImages = 12
        $0.quickGC = 1
        $0.records = 0.5
        $0.evictions = 0.5
        $0.crashes = 0.5
        $0.loss = 0.01
    }

    private static let hangs = Faults {
        $0.hangingDisks = 8
        $0.quickGC = 0.5
        $0.crashes = 1
    }

    private static let outside = Faults {
        $0.outsideWrites = 120
        $0.quickGC = 0.5
        $0.crashes = 4
        $0.leaves = 1
        $0.splits = 1
        $0.slowDisks = 2
        $0.badDisks = 1
    }

    /// Declarations change at many starts, while other programs write.
    private static let records = Faults {
        $0.records = 0.8
        $0.sets = 0.5
        $0.outsideWrites = 60
        $0.quickGC = 0.5
        $0.crashes = 10
        $0.powerLosses = 1
        $0.splits = 2
        $0.loss = 0.02
    }

    private static let disks = Faults {
        $0.slowDisks = 2
        $0.fullDisks = 1
        $0.badDisks = 1
        $0.bitFlips = 1
        $0.textFlips = 1
        $0.copiedDatabases = 0.3
        $0.restoredBackups = 0.3
        $0.crashes = 2
    }

    /// Two parts that have never met, with hardly any other fault: a restarted node looks for all others, and would
    /// hide it if the parts did not find each other.
    private static let names = Faults {
        $0.hostNames = 1
        $0.earlySplits = 0.7
        $0.splits = 0.2
    }

    /// Nodes change names and addresses, lose their disks, start alone, and go for good.
    private static let moves = Faults {
        $0.renames = 2
        $0.addressSwaps = 2
        $0.addressChanges = 2
        $0.lostDisks = 1
        $0.goneNodes = 0.5
        $0.goneSeeds = 0.2
        $0.powerLosses = 0.5
        $0.lonelyStarts = 1
        $0.hostNames = 0.3
        $0.shortMemory = 0.5
        $0.splits = 1
        $0.leaves = 0.5
    }

    /// Tombstones are collected while nodes are away, and old rows come back on every way.
    private static let guests = Faults {
        $0.quickGC = 1
        $0.shortRetention = 0.3
        $0.evictions = 3
        $0.retirements = 1
        $0.restoredBackups = 2
        $0.lostDisks = 0.5
        $0.crashes = 1
        $0.splits = 0.5
        $0.earlySplits = 0.2
        $0.lateChanges = 0.1
        $0.loss = 0.02
        $0.slowDisks = 1
    }

    /// Operators replace all nodes, put machines back to snapshots, and start empty nodes behind a firewall.
    private static let procedures = Faults {
        $0.quickGC = 1
        $0.snapshots = 2
        $0.silentSeeds = 2
        $0.replacements = 2
        $0.hostNames = 0.3
        $0.loss = 0.01
    }

    /// Tokens, write concern and expiry, while nodes restart, disks get lost and clocks jump.
    private static let sessions = Faults {
        $0.sessions = 600
        $0.records = 0.3
        $0.sets = 0.5
        $0.quickGC = 0.5
        $0.crashes = 6
        $0.lostDisks = 1
        $0.splits = 2
        $0.bridgeCuts = 2
        $0.clockJumps = 2
        $0.wrongClocks = 0.3
        $0.loss = 0.05
    }

    /// Keyed requests run on several nodes, which are often apart and restart.
    private static let repeats: Faults = Faults {
        $0.repeats = 300
        $0.records = 0.3
        $0.sets = 0.5
        $0.quickGC = 0.5
        $0.cutTime = .milliseconds(500)...(.seconds(10))
        $0.splits = 8
        $0.oneWayCuts = 4
        $0.crashes = 8
        $0.slowDisks = 2
        $0.loss = 0.05
    }

    /// Power cuts take commits that peers have already, under clocks that may go back.
    private static let unsynced: Faults = Faults {
        $0.unsyncedCommits = 1
        $0.crashes = 12
        $0.powerLosses = 1
        $0.clockBoots = 1
        $0.downTime = .milliseconds(100)...(.seconds(5))
        $0.records = 0.5
        $0.sets = 0.5
        $0.sessions = 120
        $0.repeats = 60
        $0.quickGC = 0.7
        $0.splits = 2
        $0.loss = 0.02
    }

    /// Power cuts and failed syncs take commits that were sent before their sync, and that only some peers have got.
    private static let early: Faults = Faults {
        $0.lostSyncs = 0.03
        $0.plainRecords = 0.7
        $0.downTime = .milliseconds(100)...(.seconds(4))
        $0.cutTime = .milliseconds(500)...(.seconds(10))
        $0.records = 0.6
        $0.sets = 0.5
        $0.sessions = 300
        $0.repeats = 30
        $0.quickGC = 0.7
        $0.slowDisks = 6
        $0.fullDisks = 0.5
        $0.badDisks = 0.5
        $0.hangingDisks = 0.3
        $0.splits = 3
        $0.oneWayCuts = 2
        $0.evictions = 0.5
        $0.clockBoots = 0.3
        $0.lateChanges = 0.01
        $0.loss = 0.05
    }

    /// Empty nodes get their data by bulk loads, during which they and their donors die.
    private static let loads: Faults = Faults {
        $0.smallPages = 1
        $0.loadCrashes = 0.2
        $0.donorDeaths = 0.3
        $0.lostDisks = 6
        $0.downTime = .milliseconds(100)...(.seconds(3))
        $0.records = 0.5
        $0.sets = 0.5
        $0.quickGC = 0.5
        $0.fullDisks = 1
        $0.badDisks = 1
        $0.powerLosses = 0.5
    }

    private static let chaos = Faults {
        $0.keptDeletes = 0.3
        $0.smallPages = 0.5
        $0.records = 0.5
        $0.sets = 0.5
        $0.sessions = 180
        $0.repeats = 120
        $0.snapshots = 0.5
        $0.silentSeeds = 0.3
        $0.replacements = 0.3
        $0.keyRotations = 1
        $0.quickGC = 0.7
        $0.shortRetention = 0.2
        $0.evictions = 0.5
        $0.retirements = 0.2
        $0.lateChanges = 0.01
        $0.loss = 0.03
        $0.duplication = 0.02
        $0.tailRate = 0.02
        $0.corruption = 0.005
        $0.oneWayCuts = 1
        $0.bridgeCuts = 1
        $0.splits = 1
        $0.crashes = 3
        $0.powerLosses = 0.2
        $0.joinStorms = 0.2
        $0.leaves = 0.5
        $0.departures = 0.3
        $0.pauses = 3
        $0.donorDeaths = 0.2
        $0.clockJumps = 0.5
        $0.clockFreezes = 0.5
        $0.wrongClocks = 0.1
        $0.anyClock = 0.3
        $0.drift = 100
        $0.clockSpread = .milliseconds(200)
        $0.slowDisks = 1
        $0.fullDisks = 0.3
        $0.hangingDisks = 0.5
        $0.badDisks = 0.3
        $0.bitFlips = 0.2
        $0.textFlips = 0.2
        $0.copiedDatabases = 0.1
        $0.restoredBackups = 0.1
        $0.renames = 0.3
        $0.addressSwaps = 0.2
        $0.addressChanges = 0.2
        $0.lostDisks = 0.1
        $0.goneNodes = 0.1
        $0.lonelyStarts = 0.2
        $0.shortMemory = 0.2
        $0.bursts = 1
        $0.overloads = 0.2
    }
}
