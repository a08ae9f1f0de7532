internal import ACSOperations
internal import HTTPTypes
internal import HummingbirdCore

extension Problem {
    /// The head of an answer with this problem, after which the connection ends.
    func lastAnswer(date: HTTPField) -> HTTPResponse {
        var head = response().head
        head.headerFields.append(date)
        head.headerFields[.xContentTypeOptions] = "nosniff"
        head.headerFields[.connection] = "close"
        return head
    }
}
