import Base
import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import Protobuf
import StoreServerCore
import Transport

/// The state of a gateway call's HTTP response.
struct GatewayCall {
  var encoder: GatewayResponseEncoder
  let fields: HeaderFields
  /// The timer of a `Grpc-Timeout` header.
  var deadline: LoopTimer?
  var hasSentHead = false
  /// Set if the client has upgraded the request to a WebSocket.
  var socket: GatewaySocket?
}

/// etcd's JSON gateway, which converts HTTP requests to gRPC calls and their responses to JSON.
extension ClientPort {
  private static let post: Bytes = "POST"
  private static let json: Bytes = "application/json"
  private static let metadataPrefix: Bytes = "grpc-metadata-"

  // MARK: - Requests

  func serveGateway(_ request: HTTPRequest, cors: HeaderFields, on stream: HTTPStreamID) {
    var fields = cors
    fields.append(FieldName.contentType, Self.json)
    guard gateway.allowsOrigin(of: request.fields, authority: request.authority) else {
      let status = EtcdStatus(code: 7, text: "the origin of this page is not listed in --cors")
      return respondWithError(status, fields, on: stream)
    }
    guard let route = GatewayRoute(path: request.path) else {
      return respondWithError(EtcdStatus(code: 5, text: "Not Found"), fields, on: stream)
    }
    if route.method == .watch || route.method == .leaseKeepAlive,
      let handshake = WebSocketHandshake(request.fields)
    {
      return serveWebSocket(request, handshake, route, fields, on: stream)
    }
    guard request.method == Self.post else {
      fields.append("allow", Self.post)
      let status = EtcdStatus(code: 12, text: "Method Not Allowed")
      return respondWithError(status, as: .methodNotAllowed, fields, on: stream)
    }
    let origin = RequestOrigin(stream)
    do throws(EtcdStatus) {
      let method = try method(of: route)
      let timeout = try Self.parseGRPCTimeout(in: request.fields)
      let messages = try decodeMessages(in: request.body, of: route)
      try openCall(
        method, on: origin, from: request.peer, metadata: Self.grpcMetadata(in: request.fields))
      var call = GatewayCall(encoder: GatewayResponseEncoder(route), fields: fields)
      if let timeout {
        call.deadline = loop.schedule(after: timeout) { [weak self] in
          self?.rejectCall(origin, .deadlineExceeded)
        }
      }
      gatewayCalls[origin] = call
      if route.mayWait { server?.cancelOnEOF(stream) }
      for message in messages { receive(message, on: origin) }
      handleHalfClose(origin)
    } catch {
      respondWithError(error, fields, on: stream)
    }
  }

  private func serveWebSocket(
    _ request: HTTPRequest, _ handshake: WebSocketHandshake, _ route: GatewayRoute,
    _ fields: HeaderFields, on stream: HTTPStreamID
  ) {
    let origin = RequestOrigin(stream)
    var metadata = Self.grpcMetadata(in: request.fields)
    // Browsers cannot set headers, so etcd takes a token from the subprotocols "Bearer, TOKEN".
    let hasToken = handshake.subprotocols.count == 2 && handshake.subprotocols[0] == "Bearer"
    if hasToken { metadata.append("token", Bytes(handshake.subprotocols[1])) }
    do throws(EtcdStatus) {
      try openCall(try method(of: route), on: origin, from: request.peer, metadata: metadata)
    } catch {
      return respondWithError(error, fields, on: stream)
    }
    let socket = GatewaySocket(messageBytesMax: 2 * messageBytesMax) { [weak self] in
      self?.handle($0, of: route, on: origin)
    }
    gatewayCalls[origin] = GatewayCall(
      encoder: GatewayResponseEncoder(route), fields: fields, socket: socket)
    let response = handshake.responseFields(subprotocol: hasToken ? "Bearer" : nil) {
      Digest.hash($0, .sha1)
    }
    if server?.switchProtocols(response, on: stream, to: socket) != true { cancelCall(origin) }
  }

  private func handle(
    _ event: GatewaySocket.Event, of route: GatewayRoute, on origin: RequestOrigin
  ) {
    switch event {
    case .writable: resumeCall(origin)
    case .closed: cancelCall(origin)
    case .received(let json):
      do throws(EtcdStatus) {
        for message in try decodeMessages(in: json, of: route) { receive(message, on: origin) }
      } catch {
        rejectCall(origin, error)
      }
    }
  }

  private func method(of route: GatewayRoute) throws(EtcdStatus) -> RPCMethod {
    switch methods[route.grpcPath] {
    case .core(let method): return method
    case .unimplemented(let status): throw status
    case .healthCheck, .healthWatch: preconditionFailure("the health service has no route")
    }
  }

  private func decodeMessages(in body: Bytes, of route: GatewayRoute) throws(EtcdStatus) -> [Bytes]
  {
    let messages: [Bytes]
    do throws(GatewayRequestError) { messages = try route.decodeMessages(in: body) } catch {
      throw error.status
    }
    for message in messages where message.count > messageBytesMax {
      let sizes = "(\(message.count) vs. \(messageBytesMax))"
      throw EtcdStatus(code: 8, text: "grpc: received message larger than max \(sizes)")
    }
    return messages
  }

  private static func parseGRPCTimeout(in fields: HeaderFields) throws(EtcdStatus) -> Duration? {
    guard let value = fields[FieldName.grpcTimeout] else { return nil }
    guard let nanoseconds = GRPCRequest.parseNanoseconds(timeout: value) else {
      throw EtcdStatus(code: 3, text: "invalid grpc-timeout: \(value.text)")
    }
    return .nanoseconds(Int64(min(nanoseconds, 1 << 60)))
  }

  /// Returns the headers with the names that they have as gRPC metadata.
  private static func grpcMetadata(in fields: HeaderFields) -> HeaderFields {
    guard fields.hasName(startingWith: metadataPrefix) else { return fields }
    return HeaderFields(
      fields.map { field in
        guard field.name.hasPrefix(metadataPrefix) else { return field }
        return HeaderField(field.name.dropFirst(metadataPrefix.count), field.value)
      })
  }

  /// Returns the response to a request that the HTTP server itself rejects.
  func rejectionResponse(_ status: StatusCode, of request: HTTPRequest?) -> HTTPRejection {
    guard status == .contentTooLarge, let request, gateway.isEnabled,
      GatewayRoute.isGatewayPath(request.target)
    else { return HTTPRejection(status) }
    var fields = gateway.corsFields(for: request.fields)
    fields.append(FieldName.contentType, Self.json)
    let error = EtcdStatus(
      code: 8, text: "request body is larger than \(2 * messageBytesMax) bytes")
    return HTTPRejection(
      fields: fields, body: GatewayResponseEncoder.encode(error, isStream: false))
  }

  // MARK: - Open calls

  func isGatewayCall(_ origin: RequestOrigin) -> Bool {
    gatewayCalls.count > 0 && gatewayCalls.index(forKey: origin) != nil
  }

  func removeGatewayCall(_ origin: RequestOrigin) -> GatewayCall? {
    guard gatewayCalls.count > 0, let call = gatewayCalls.removeValue(forKey: origin) else {
      return nil
    }
    if let deadline = call.deadline { loop.cancel(deadline) }
    return call
  }

  // MARK: - Responses

  /// Sends a message of a stream, or a part of a long unary response, as one chunk. Clients such
  /// as etcd3gw parse each chunk of a stream separately.
  func sendJSON(_ bytes: Bytes, isPart: Bool, to origin: RequestOrigin) {
    guard var call = gatewayCalls[origin] else { return }
    let chunk: Bytes
    do throws(ProtobufError) {
      chunk = isPart ? try call.encoder.encode(part: bytes) : try call.encoder.encode(bytes)
    } catch {
      return rejectCall(origin, Self.status(of: error))
    }
    if let socket = call.socket { return socket.send(line: chunk) }
    if !call.hasSentHead { server?.sendHead(.ok, call.fields, on: origin.id) }
    call.hasSentHead = true
    gatewayCalls[origin] = call
    server?.sendBody(chunk, isLast: false, on: origin.id)
  }

  func finishCall(_ call: GatewayCall, response: Bytes, on stream: HTTPStreamID) {
    do throws(ProtobufError) {
      let body = try call.encoder.encode(response)
      guard call.hasSentHead else {
        server?.respond(.ok, call.fields, body: body, on: stream)
        return
      }
      server?.sendBody(body, isLast: true, on: stream)
    } catch {
      finishCall(call, status: Self.status(of: error), on: stream)
    }
  }

  func finishCall(_ call: GatewayCall, status: EtcdStatus, on stream: HTTPStreamID) {
    let isStream = call.encoder.isStream
    let last =
      status.code == 0
      ? call.encoder.ending : GatewayResponseEncoder.encode(status, isStream: isStream)
    if let socket = call.socket {
      if status.code != 0 { socket.send(line: last) }
      socket.close()
    } else if !call.hasSentHead {
      let code = StatusCode(rawValue: GatewayResponseEncoder.httpStatus(status))
      server?.respond(code, call.fields, body: last, on: stream)
    } else if status.code == 0 || isStream {
      server?.sendBody(last, isLast: true, on: stream)
    } else {
      // Status 200 and a part of the object were sent, so only a reset can report the failure.
      server?.reset(stream, .internalError)
    }
  }

  private func respondWithError(
    _ status: EtcdStatus, as code: StatusCode? = nil, _ fields: HeaderFields,
    on stream: HTTPStreamID
  ) {
    server?.respond(
      code ?? StatusCode(rawValue: GatewayResponseEncoder.httpStatus(status)), fields,
      body: GatewayResponseEncoder.encode(status, isStream: false), on: stream)
  }

  private static func status(of error: ProtobufError) -> EtcdStatus {
    EtcdStatus(code: 13, text: "cannot convert the response to JSON: \(error)")
  }
}
