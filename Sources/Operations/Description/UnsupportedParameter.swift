extension Operation {
    /// Query parameters of other APIs that an operation refuses, because an answer that ignores them would mislead.
    /// The server ignores all other unknown parameters: some clients add one to bypass caches.
    package struct UnsupportedParameter: Sendable {
        let names: [String]
        let harmlessValues: [String]
        let advice: String

        /// - Parameters:
        ///   - harmlessValues: with these the answer is right although it ignores the parameter, such as an offset of 0.
        ///   - advice: the end of the message "unsupported parameter; …".
        package init(_ names: String..., harmlessValues: [String] = [], advice: String) {
            self.names = names
            self.harmlessValues = harmlessValues
            self.advice = advice
        }
    }
}
