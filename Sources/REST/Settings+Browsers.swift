internal import ACSNodeConfiguration
package import ACSOperations

extension Settings {
    /// The rules for web pages that use the REST API. The host name is checked only without tokens, since a page that
    /// points its own name at this node has none.
    package var browserRules: BrowserRules {
        BrowserRules(hosts: http.tokens == nil ? ownNames : nil, origins: http.origins, settings: Self.browserSettings)
    }

    /// The rules for the listener for probes. The host name is always checked there, since that listener has neither
    /// tokens nor TLS.
    package var adminBrowserRules: BrowserRules { BrowserRules(hosts: ownNames, settings: Self.browserSettings) }

    static let browserSettings = BrowserRules.SettingNames(
        hosts: "node.http.hosts", origins: "node.http.cors.origins")

    /// All host names and addresses that the configuration gives this node.
    private var ownNames: [String] {
        let addresses = [http.adminAddress, cluster?.bindAddress, cluster?.advertiseAddress]
        return http.hosts + [http.host, ConfigurationFile.hostName()] + addresses.compactMap { $0?.host }
    }
}
