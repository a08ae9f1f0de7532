import Testing

/// A client that was written for the first version of the service works unchanged: each row of the contract is a test.
///
/// The test client shares no code with the product and sees exact bytes. The nodes are processes. One node serves all
/// tests that need no state of their own; each of them uses `extern_id`s of its own.
@Suite("REST contract", SharedNode(), .timeLimit(.minutes(5)))
enum RESTContract {}
