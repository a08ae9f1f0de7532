package import HTTPTypes

extension HTTPFields {
    /// The same as `self[name]`, in a fraction of the time if there is at most one field of that name.
    package func value(of name: HTTPField.Name) -> String? {
        var found: String?
        for field in self where field.isNamed(name) {
            guard found == nil else { return self[name] }
            found = field.value
        }
        return found
    }
}

extension HTTPField {
    /// The same as `self.name == name`. Most names differ in length, which is quicker to compare.
    @inline(__always)
    package func isNamed(_ name: Name) -> Bool {
        self.name.canonicalName.utf8.count == name.canonicalName.utf8.count && self.name == name
    }
}
