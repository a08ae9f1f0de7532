internal import ACSAPIValues
internal import ACSOperations
internal import ACSRuntime
internal import HTTPTypes
internal import HummingbirdCore
internal import Logging
internal import NIOCore
internal import NIOHTTP1

/// HTTP/1 on a connection, and the way from each request of any version to the `Responder`.
///
/// DESIGN.md explains why this is not Hummingbird's own channel.
struct PlainChannel: ServerChildChannel {
    let responder: LockedBox<Responder>
    let limits: HTTPLimits
    let common: CommonRoom
    let date = HTTPDate()

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<ServedConnection> {
        channel.eventLoop.makeCompletedFuture {
            channel.keepSendQueueShort()
            var decoder = NIOHTTPDecoderLimitConfiguration()
            decoder.maxHeaderFieldSize = limits.maximumHeaderFieldBytes
            decoder.maxHeaderListSize = limits.maximumHeaderBytes
            decoder.maxHeaderFieldCount = limits.maximumHeaderCount
            let pipeline = channel.pipeline.syncOperations
            try pipeline.addHandler(InputValve())
            try pipeline.addHandler(ByteToMessageHandler(HTTPRequestDecoder(limitConfiguration: decoder)))
            let rules: HTTP1Rules = HTTP1Rules()
            try pipeline.addHandler(rules)
            return try ServedConnection(channel, limits: limits, common: common, date: date, http1: rules)
        }
    }

    func handle(value connection: ServedConnection, logger: Logger) async {
        await serve(connection, isEncrypted: false)
    }

    func serve(_ connection: ServedConnection, isEncrypted: Bool) async {
        let (channel, isHTTP2) = (connection.channel, connection.isHTTP2)
        let unsent = common.unsent.share(of: channel.remoteAddress.flatMap { ClientNetwork($0) })
        let placed = isHTTP2 ? channel.parent ?? channel : channel
        let client = Client(
            isThere: { channel.isActive }, address: { channel.remoteAddress },
            isOnThisMachine: channel.remoteAddress?.isOnThisMachine(reaching: channel.localAddress) == true,
            isEncrypted: isEncrypted,
            isGuest: { [places = common.places] in places.isGuest(placed) }, unsent: unsent,
            admitUser: { [users = common.users] user, request in
                let bytes: Int = request.headerFields.value(of: .contentLength).flatMap { Int($0) } ?? 0
                guard let place = users.take(for: user, bodyBytes: bytes) else { return false }
                connection.hold(place)
                return true
            },
            askForBody: { if !isHTTP2 { channel.triggerUserOutboundEvent(HTTP1Rules.BodyWanted(), promise: nil) } },
            cut: { channel.close(promise: nil) })
        let presence: ClientPresence = ClientPresence(placed)
        await connection.serve { turn in
            let request: HTTPRequest = turn.head
            // The decoder of HTTP/1 refuses long headers itself. The decoder of HTTP/2 checks only the sum of all fields,
            // and its limit is 16 KiB until the client has confirmed the server's settings.
            var refusal: Problem? = isHTTP2 && !limits.allow(request.headerFields) ? .headersTooLarge : nil
            if request.method != .get, request.method != .head, await presence.isAbandoned() { refusal = .abandoned }
            var response = try await responder.value.respond(
                to: request, body: turn.body, from: client, refusal: refusal)
            response.headers.append(date.now)
            // `HTTP1Rules` has put this field into each request after which the connection ends.
            if request.headerFields.value(of: .connection) == "close" { response.headers[.connection] = "close" }
            return response
        }
    }
}

extension HTTPLimits {
    /// Whether the number of fields and their sizes are within the limits.
    fileprivate func allow(_ fields: HTTPFields) -> Bool {
        var (count, totalBytes) = (0, 0)
        // `StreamGuard` adds that field; no client of HTTP/2 sends it.
        for field in fields where field.name != .transferEncoding {
            count += 1
            let bytes = field.name.rawName.utf8.count + field.value.utf8.count
            guard bytes <= maximumHeaderFieldBytes else { return false }
            totalBytes += bytes
        }
        return count <= maximumHeaderCount && totalBytes <= maximumHeaderBytes
    }
}
