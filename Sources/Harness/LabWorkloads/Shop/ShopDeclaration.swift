internal import CACSSodium
internal import Foundation

/// The collections, views and credentials of the shop.
package enum ShopDeclaration {
    /// The token of the role `office`, for commands.
    package static let token: String = "a-token-for-a-benchmark"
    /// Has the 32 bytes that `crypto_auth_hmacsha256` reads.
    package static let secret: String = "the secret of a shop's benchmark"

    /// The limits of the orders during the flood.
    package static let limits: String = "{records: 1000, record_size: 16KiB, writes: 600/m}"

    /// The query of the view `returns`, which plain SQLite runs too.
    package static let returnsSQL: String =
        "SELECT p.category AS id, sum(o.amount) AS amount FROM orders o JOIN products p ON p.id = o.product "
        + "WHERE o.status = 'returned' GROUP BY p.category"

    /// The value of the setting `views`, as one line of YAML.
    package static let views: String = """
        {returns: {sql: "\(returnsSQL)", access: {read: [office]}}, \
        spending: {sql: "SELECT customer AS id, sum(amount) AS amount FROM orders GROUP BY customer", \
        owner: id, access: {read: [owner]}}}
        """

    /// The value of the setting `collections`, as one line of YAML. The parameters change the orders.
    package static func collections(hasNewField: Bool = false, hasNewIndex: Bool = false, hasLimits: Bool = false)
        -> String
    {
        """
        {orders: {fields: {customer: string, status: string, product: string, city: string, note: string, \
        placed: timestamp, amount: integer, discount: integer\(hasNewField ? ", coupon: string" : "")}, \
        indexes: [[status, placed], [product]\(hasNewIndex ? ", [city, placed]" : "")], history: 7d, search: true, \
        \(hasLimits ? "limits: \(limits), " : "")owner: customer, access: {read: [owner, office], write: [owner, office]}}, \
        products: {fields: {category: string, sold: counter, sent: integer}, access: {read: [public], write: [office]}}, \
        \(ShopLists.declarations), \
        sessions: {fields: {user: string}, ttl: 1s, owner: user, access: {read: [owner, office], write: [owner]}}}
        """
    }

    /// A JWT of HS256, as a login service would issue it.
    package static func jwt(_ subject: String, isStaff: Bool = false, team: String? = nil) -> String {
        let teams: String = team.map { #","teams":["\#($0)"]"# } ?? ""
        let roles: String = isStaff ? #""office""# : ""
        let claims: String = #"{"sub":"\#(subject)","aud":"shop","exp":4294967296,"roles":[\#(roles)]\#(teams)}"#
        let signed: String = base64URL(#"{"alg":"HS256","typ":"JWT"}"#.utf8) + "." + base64URL(claims.utf8)
        var signature: [UInt8] = [UInt8](repeating: 0, count: 32)
        _ = crypto_auth_hmacsha256(&signature, Array(signed.utf8), UInt64(signed.utf8.count), Array(secret.utf8))
        return signed + "." + base64URL(signature)
    }

    private static func base64URL(_ bytes: some Sequence<UInt8>) -> String {
        String(Data(bytes).base64EncodedString().prefix { $0 != "=" }.map { $0 == "+" ? "-" : $0 == "/" ? "_" : $0 })
    }
}
