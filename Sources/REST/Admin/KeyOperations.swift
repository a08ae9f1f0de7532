internal import ACSAPIValues
package import ACSOperations
internal import AutoClusterSyncNode
internal import HTTPTypes
internal import Keys

extension Schema {
    private static let secretKey = string(
        length: 44...44, format: "password",
        pattern: Pattern(
            expression: "^[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=$", expectation: "base64 of exactly 32 bytes"
        ) { ClusterKey(base64: $0) != nil }
    ).noted("`auto-cluster-sync -keygen` makes one.")

    private static let keyName = string(
        length: 8...8,
        pattern: Pattern(expression: "^[0-9a-f]{8}$", expectation: "the name of a key: eight hexadecimal digits") {
            KeyName(digits: $0) != nil
        }
    ).example("3fa94c1e")

    fileprivate static let newKey = closedObject(named: "NewKey", [.required("key", secretKey)])

    fileprivate static let keyChoice = closedObject(
        named: "KeyChoice",
        [
            .required("name", keyName),
            .optional("force", boolean.noted("Make the change even if it cuts other members off.").example(false)),
        ])

    private static let memberKeys = object(
        named: "MemberKeys",
        [
            .required("name", string().example("node-1")),
            .required("followed", boolean.noted("Whether the member has answered, and has made the change.")),
            .optional("keys", array(of: string().example("3fa94c1e")).noted("Names, or `clear`. The first encrypts.")),
            .optional("problem", string().noted("The reason why the member has not followed.").example("is down")),
        ])

    fileprivate static let keyReport = object(
        named: "KeyReport",
        [
            .required("complete", boolean.noted("Whether all members have followed.")),
            .required("members", array(of: memberKeys).noted("This node comes first.")),
            .optional("name", keyName.noted("The key that the change concerns.")),
            .optional("lacks", string().noted("A cluster key that a member encrypts with, and this node lacks.")),
        ])
}

extension Operation {
    private static let keyAnswer = Answer(
        status: .ok, note: "The keys of each member. Some members may not have followed.", schema: .keyReport)

    // A node that lacks a key may not be ready. It still lists and adds keys.
    /// Lists the keys of the cluster.
    package static let listKeys = Operation(
        id: "admin-list-keys", method: .get, path: "/admin/keys", tag: AdminEndpoints.tag.name,
        summary: "List the cluster keys", note: "Asks every member for the names of its keys. No key is shown.",
        answer: keyAnswer, errors: [.noKeys, .notReady, .unavailable], isAlwaysServed: true, isAdmin: true)

    /// Gives all nodes a further key.
    package static let addKey = Operation(
        id: "admin-add-key", method: .post, path: "/admin/keys/add", tag: AdminEndpoints.tag.name,
        summary: "Add a cluster key",
        note: "Every member accepts the key from now on. Send this request over TLS or loopback only.", body: .newKey,
        answer: keyAnswer,
        errors: [.noKeys, .keysRefused("node-1 cannot write its keyring file"), .notReady, .unavailable],
        isAlwaysServed: true, isAdmin: true)

    /// Makes a key the one that encrypts.
    package static let useKey = Operation(
        id: "admin-use-key", method: .post, path: "/admin/keys/use", tag: AdminEndpoints.tag.name,
        summary: "Encrypt with a cluster key",
        note: "Every member encrypts with the key from now on. The node refuses while a running member lacks the key.",
        body: .keyChoice, answer: keyAnswer, errors: [.noKeys, .keysRefused("node-2 lacks the key")], isAdmin: true)

    /// Takes a key from all nodes.
    package static let removeKey = Operation(
        id: "admin-remove-key", method: .post, path: "/admin/keys/remove", tag: AdminEndpoints.tag.name,
        summary: "Remove a cluster key",
        note: "Every member forgets the key. The node refuses while a member encrypts with it, or does not answer.",
        body: .keyChoice, answer: keyAnswer, errors: [.noKeys, .keysRefused("node-2 still encrypts with the key")],
        isAdmin: true)
}

extension Problem {
    fileprivate static let noKeys: Problem = Problem(NodeError.noKeys)

    fileprivate static func keysRefused(_ reason: String) -> Self { Self(NodeError.keysRefused(reason)) }
}
