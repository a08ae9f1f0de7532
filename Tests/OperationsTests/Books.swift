import ACSAPIValues
import ACSOperations
import HTTPTypes

actor Shelf {
    private(set) var titles = ["9780141439518": "Pride and Prejudice"]
    func put(_ title: String, _ isbn: String) { titles[isbn] = title }
}

enum Books {
    static let book = Schema.object(named: "Book", [.required("isbn", .string()), .required("title", title)])
    static let title = Schema.string(length: 1...200)
    static let isbn = Operation.Parameter(
        "isbn", in: .path, .string(pattern: .init(expression: "^[0-9]{13}$", matches: isISBN)), "13 digits.")

    static func api(_ shelf: Shelf) -> API {
        let get = Operation(
            id: "get-book", method: .get, path: "/books/{isbn}", tag: "books", summary: "Get a book",
            parameters: [isbn], answer: .init(status: .ok, note: "The book.", schema: book))
        let put = Operation(
            id: "put-book", method: .put, path: "/books/{isbn}", tag: "books", summary: "Add or rename a book",
            parameters: [isbn], body: .closedObject(named: "Title", [.required("title", title)]),
            answer: .init(status: .ok, note: "The book.", schema: book))
        let endpoints = [
            Endpoint(get) { request in
                guard let isbn = request.text("isbn"), let title = await shelf.titles[isbn] else {
                    throw Problem(status: .notFound, detail: "no such book")
                }
                return .json(.ok, ["isbn": .string(isbn), "title": .string(title)])
            },
            Endpoint(put) { request in
                let (isbn, title) = (request.text("isbn") ?? "", request.body.string("title") ?? "")
                await shelf.put(title, isbn)
                return .json(.ok, ["isbn": .string(isbn), "title": .string(title)])
            },
        ]
        return API(title: "Library", version: "1.0", tags: [.init("books", "All books.")], endpoints: endpoints)
    }

    static func isISBN(_ text: String) -> Bool { text.utf8.count == 13 && text.utf8.allSatisfy { (48...57) ~= $0 } }
}
