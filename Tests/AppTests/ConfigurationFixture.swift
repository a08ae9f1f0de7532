import ACSLab
import AutoClusterSyncNode
import Foundation
import TransportKit
import TransportUDP
import TransportZMQ

@testable import ACSNodeConfiguration
@testable import ACSOperations
@testable import AutoClusterSync

/// Those of the program.
let plugins: [TransportPlugin] = [.udp, .zmq]
let transports = TransportRegistry(plugins)

func readSettings(_ text: String) throws -> SettingsDraft {
    try SettingsDraft(yaml: text, transports: transports)
}

func settingsFaults(_ text: String) -> [ConfigurationFault] {
    do throws(ConfigurationError) {
        _ = try SettingsDraft(yaml: text, transports: transports)
        return []
    } catch {
        return error.faults
    }
}

/// The given flags as the command line hands them over.
func flagValues(
    config: String? = nil, port: String? = nil, db: String? = nil, nodeName: String? = nil, serfAddr: String? = nil,
    bindAddr: String? = nil, transport: String? = nil, publishAddr: String? = nil
) -> [String: String] {
    let values = [
        "config": config, "port": port, "db": db, "node-name": nodeName, "serf-addr": serfAddr, "bind-addr": bindAddr,
        "transport": transport, "publish-addr": publishAddr,
    ]
    return values.compactMapValues(\.self)
}

extension Settings {
    static func resolve(_ flags: [String: String], hostName: String = "machine") throws(ConfigurationError) -> Self {
        try resolve(flags, transports: transports, hostName: hostName)
    }
}

extension RootCommand {
    static func runHere(_ arguments: [String]) async -> Exit {
        await LabProgram.$commands.withValue(.all) { await TransportRegistry.with(plugins) { await run(arguments) } }
    }
}

extension NodeSettings.Cluster {
    var publishAddress: HostAndPort? {
        if case .address(let address) = transportValues["publish_addr"] { address } else { nil }
    }
}

/// What the original service is started with.
let originalText = """
    # Log level: debug, info, warn, error (default: info)
    log_level: "info"

    node:
      name: "node-1"
      serf:
        bind_addr: "127.0.0.1:7946"
      http:
        port: 8080
      database:
        path: "./todos-node1.db"

    cluster:
      seeds:
        - "127.0.0.1:7946"
      join_timeout: 10
    """

func temporaryPath() -> String { NSTemporaryDirectory() + "configuration-\(UUID().uuidString).yaml" }
