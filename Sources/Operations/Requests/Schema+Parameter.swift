internal import ACSAPIValues

extension Schema {
    /// Converts the text of a parameter. Adds the faults and returns `nil` if the text has any.
    func read(_ text: String, at location: String, _ faults: inout RequestFaults) -> Arguments.Value? {
        let faultCount = faults.list.count
        switch kind {
        case .integer:
            // `Int64.init` also accepts a plus sign.
            guard let integer = Int64(text), text.utf8.first != UInt8(ascii: "+") else {
                faults.add("invalid integer", at: location, .string(text))
                return nil
            }
            check(.integer(integer), at: location, &faults)
            return faults.list.count == faultCount ? .integer(integer) : nil
        case .boolean:
            // Python writes `True`, and PHP `1`.
            switch text.lowercased() {
            case "true", "1": return .boolean(true)
            case "false", "0": return .boolean(false)
            default:
                faults.add("expected true or false", at: location, .string(text))
                return nil
            }
        case .string, .number, .array, .object, .null, .either, .any:
            checkText(text, at: location, &faults)
            return faults.list.count == faultCount ? .text(text) : nil
        }
    }
}
