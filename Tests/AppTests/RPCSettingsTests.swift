import ACSOperations
import Testing

@testable import ACSAPIValues
@testable import ACSNodeConfiguration
@testable import AutoClusterSync

@Suite("Settings of Serf's RPC")
struct RPCSettingsTests {
    @Test("The listener needs a cluster, and a secret unless it is on loopback")
    func faults() throws {
        #expect(try draft("rpc_addr: '127.0.0.1:7373'").rpcFault == nil)
        #expect(try draft("rpc_addr: '0.0.0.0:7373'").rpcFault?.location == "node.transport.rpc_auth")
        let alone = try readSettings("node: { transport: { rpc_addr: '127.0.0.1:7373' } }")
        #expect(alone.rpcFault?.location == "node.transport.rpc_addr")
    }

    @Test("rpc_auth is a secret")
    func secret() throws {
        let read = try draft("rpc_addr: '0.0.0.0:7373', rpc_auth: abcdefghijklmnop")
        let settings = read.finished(hostName: "a")
        #expect(read.rpcFault == nil && read.isFileSecret && settings.hasSecrets)
        #expect(settings.rpc?.auth == AccessToken("abcdefghijklmnop"))
        #expect(settingsFaults("node: { transport: { rpc_auth: '' } }").count == 1)
    }

    private func draft(_ text: String) throws -> SettingsDraft {
        try readSettings("node: { transport: { bind_addr: '127.0.0.1:0', \(text) } }")
    }
}
