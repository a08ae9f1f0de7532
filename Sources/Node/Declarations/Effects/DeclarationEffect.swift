package import ACSNodeConfiguration
internal import ACSReplicatedData
internal import ACSStore

/// Harm that a change of declarations can do to stored records or to clients. A harmless change has no effect.
package struct DeclarationEffect: Sendable {
    /// The raw value is for scripts.
    package enum Kind: String, CaseIterable, Sendable {
        /// Readers no longer get values that stay stored.
        case hides
        /// Readers get stored values that did not show.
        case reveals
        /// Records, values or versions go for good.
        case loses
        /// Requests that work now will fail.
        case refuses
        /// Writes can wait for other nodes.
        case delays
        /// Callers may do more.
        case widens
        /// Stored records do not fit the declaration.
        case mismatch
        /// Not all records were read, so there may be more effects.
        case unknown
    }

    /// What sort of harm it is.
    package let kind: Kind
    /// The name of the collection or view.
    package let collection: String
    /// `nil`: it concerns no single field.
    package var field: String?
    /// A constant sentence, for the log.
    package let message: String
    /// A sentence. A command or a statement follows its first colon.
    package let advice: String
    /// The records or values that it concerns.
    package var count: Int?
    /// What `count` counts, unless the message says it.
    package var counted: String?
    /// Whether the count has ended before the last record.
    package var isAtLeast: Bool = false

    /// For a loss without a count: whether it concerns data that this node has.
    var concernsStoredData: Bool = true

    /// What the change needs consent for; `nil`: nothing. `hasLaggards`: a replica does not follow now. It may have data
    /// that this node has not counted, and goes on writing by the former declaration.
    func loss(hasLaggards: Bool) -> Loss? {
        guard kind == .loses, hasLaggards || isAtLeast || concernsStoredData && count != 0 else { return nil }
        let place: String = field.map { "\(collection).\($0)" } ?? collection
        return Loss(.declaration, "\(place): \(message.prefix(1).lowercased())\(message.dropFirst())")
    }

    /// For a collection whose records could not be read.
    package static func unchecked(_ collection: CollectionDeclaration, _ cause: any Error) -> DeclarationEffect {
        DeclarationEffect(
            kind: .unknown, collection: collection.name, message: "The effects of the change could not be checked",
            advice: "The log of each node that follows has them. The cause was \(cause)")
    }

    static func mistyped(_ collection: CollectionDeclaration) -> DeclarationEffect {
        let exception: String = collection.key.isEmpty ? "" : " that are not in the key"
        return DeclarationEffect(
            kind: .hides, collection: collection.name,
            message: "Stored values have another type than their field, and show as null",
            advice: "Declare the former type again. Or " + migration(of: collection, to: "convert those\(exception)"))
    }

    static func foreignIDs(_ collection: CollectionDeclaration) -> DeclarationEffect {
        DeclarationEffect(
            kind: .mismatch, collection: collection.name,
            message: "Stored records have the ids of another unique key, so a create can meet an unrelated record",
            advice: "Declare the former key and its types again, and give the new key a collection of its own")
    }

    /// The end of the advice for each effect that `migrate` cures.
    static func migration(of collection: CollectionDeclaration, to purpose: String) -> String {
        "\(purpose) once all nodes have the change: auto-cluster-sync migrate --collection \(collection.name)"
    }
}

/// An effect that the declarations alone make certain or possible, and the way to count it.
struct PossibleEffect {
    /// How a count of the collection's records decides.
    enum Tally {
        /// The effect is certain, and has no count.
        case uncounted
        /// The effect is certain, and concerns each record of this collection.
        case allRecords(of: String)
        /// The effect is certain, since it concerns future requests. The count tells its size.
        case certain((UserRecord) -> Int)
        /// The effect exists only if the count is above zero.
        case ifAny((UserRecord) -> Int)
    }

    var effect: DeclarationEffect
    var tally: Tally = .uncounted
    /// The count has to end after so many records, since it remembers each.
    var maxRecordCount: Int = .max
}

extension CollectionDeclaration {
    /// An effect on this collection or view.
    func effect(
        _ kind: DeclarationEffect.Kind, field: String? = nil, _ message: String, advice: String,
        counted: String? = nil, tally: PossibleEffect.Tally = .uncounted
    ) -> PossibleEffect {
        PossibleEffect(
            effect: DeclarationEffect(
                kind: kind, collection: name, field: field, message: message, advice: advice, counted: counted),
            tally: tally)
    }

    /// Whether the record has the id that another key has given it. An id hashes neither the names nor the types of its
    /// key, so two keys with equally many fields can give the same id.
    func hasForeignID(_ record: UserRecord, after old: CollectionDeclaration?) -> Bool {
        let id: String.UTF8View = record.key.id.utf8
        let isUUIDOfVersion8: Bool = id.count == 36 && id.dropFirst(13).starts(with: "-8".utf8)
        guard isUUIDOfVersion8 else { return false }
        guard let derived = derivedID(of: record) else { return true }
        return derived != record.key.id && old?.key.count == key.count
    }
}
