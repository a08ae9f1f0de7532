internal import ACSWorkloads

/// The same shopping lists in three collections, which differ only in their rights.
package struct ShopLists {
    /// The records of each user, and of each household.
    package static let pageSize: Int = 100
    /// Each collection's name, and the YAML of its rights.
    package static let rights: [(collection: String, keys: String)] = [
        ("own_items", "owner: user, access: {read: [owner, office], write: [office]}"),
        ("team_items", "team: {field: household, claim: teams}, access: {read: [team, office], write: [office]}"),
        (
            "mixed_items",
            "owner: user, team: {field: household, claim: teams}, access: {read: [owner, team, office], write: [office]}"
        ),
    ]

    /// Members of `collections`, as YAML with commas.
    static var declarations: String {
        let fields: String =
            "fields: {user: string, household: string, product: {type: string, references: products}, note: string}"
        return rights.map { "\($0.collection): {\(fields), \($0.keys)}" }.joined(separator: ", ")
    }

    /// Each user has one list and one household.
    package let userCount: Int

    /// `userCount`: at least 1.
    package init(userCount: Int) { self.userCount = userCount }

    /// The records of one user are not neighbours, and name different products.
    package var csv: String {
        var text: String = "id,user,household,product,note\n"
        for number in 0..<userCount * Self.pageSize {
            let (rank, user): (Int, Int) = (number / userCount, number % userCount)
            let product: Int = (user + 7 * rank) % ShopOrders.productCount
            text += "\(ShopOrders.id(number)),user-\(user),household-\(user),product-\(product),Two if they are fresh\n"
        }
        return text
    }

    /// A request for a whole list. `start` ends with `?` or `&`, and `seed` chooses the user.
    package func page(_ start: String, _ seed: Int) -> [UInt8] {
        let user: Int = seed % userCount
        let token: String = ShopDeclaration.jwt("user-\(user)", team: "household-\(user)")
        return HTTPRequestText.authorized(token, "GET", "/api/\(start)limit=\(Self.pageSize)")
    }
}
