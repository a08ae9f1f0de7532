/// Files to import, made from `SampleRows`.
package enum SampleCSV {
    private static let cities: [String] = ["Berlin", "Lisboa", "Nairobi", "Osaka", "Quito", "São Paulo", "Toronto"]

    /// A header, and todos with all four columns: in the order of their keys, or else of their creation.
    package static func todos(count: Int, isInKeyOrder: Bool) -> String {
        var text: String = "extern_id,todo,completed,created_at\n"
        for number in isInKeyOrder ? SampleRows.inKeyOrder(count) : Array(0..<count) {
            text += "\(SampleRows.key(number)),\"\(SampleRows.text(number))\",false,\(SampleRows.time(number))\n"
        }
        return text
    }

    /// Two columns without a header, so that they serve for todos and for records.
    package static func keysAndTexts(count: Int) -> String {
        (0..<count).map { "\(SampleRows.key($0)),\"\(SampleRows.text($0))\"\n" }.joined()
    }

    /// A header, and records with the fields `f0`, `f1` and so on: an integer, a string and a number in turn.
    package static func wide(count: Int, fieldCount: Int) -> String {
        var text: String = "id" + (0..<fieldCount).map { ",f\($0)" }.joined() + "\n"
        for number in 0..<count {
            let cells: [String] = (0..<fieldCount).map {
                [",\(number * $0 % 9_973)", ",K\(number % 977)X", ",\(number % 360).25"][$0 % 3]
            }
            text += SampleRows.key(number) + cells.joined() + "\n"
        }
        return text
    }

    /// A header, and sales with ascending ids. Their products are the numbers below `productCount`.
    package static func sales(count: Int, productCount: Int) -> String {
        var text: String = "id,product,city,note,price\n"
        for number in 0..<count {
            let product: Int = number * 7_919 % productCount
            let city: String = cities[number % cities.count]
            text += "\(10_000_000 + number),\(product),\(city),\"\(SampleRows.text(number))\",\(number % 4_999)\n"
        }
        return text
    }
}
