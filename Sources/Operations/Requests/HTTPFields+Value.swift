package import HTTPTypes

extension HTTPFields {
    /// The same as `self[name]`, in a fraction of the time if there is at most one field of that name.
    package func value(of name: HTTPField.Name) -> String? {
        var found: String?
        for field in self where field.name == name {
            guard found == nil else { return self[name] }
            found = field.value
        }
        return found
    }
}
