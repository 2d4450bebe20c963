import APIServerCore
import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import Transport

/// Serves the API server's sockets: assigns request IDs, passes requests to `APICore`, and sends
/// the responses.
///
/// Use it only on the loop's thread.
final class RequestDispatcher {
  /// Larger request bodies are rejected with 413, as in kube-apiserver.
  static let bodyBytesMax = 3 << 20
  private static let get: Bytes = "GET"
  /// The interval for checking slow clients. It is a fraction of `APICore`'s `stallTimeout`.
  private static let progressCheckInterval = Duration.seconds(5)

  private let loop: EventLoop
  private let metrics: RequestMetrics
  private let deliver: (APICore.Event) -> Void
  private var server: HTTPServer?
  private var requests: [RequestID: Request] = [:]
  private var isProgressCheckScheduled = false

  private struct Request {
    let stream: HTTPStreamID
    let method: String
    let info: RequestInfo?
    let arrived: Instant
    /// Whether the client accepts gzip and is on another host. Over loopback, compression only
    /// costs time.
    let wantsGzip: Bool
    var status = StatusCode.ok
    var isStreaming = false
    /// Whether `APICore` or the upstream server has been paused.
    var isCongested = false
    /// The client's progress at the last check.
    var lastProgress: ResponseProgress?
    /// The client's WebSocket handshake for a watch, and the resulting connection.
    var handshake: WebSocketHandshake?
    var socket: WatchSocket?
    /// The header fields that `APICore` adds to a response relayed from another server.
    var addedFields: HeaderFields?

    var sample: RequestMetrics.RequestSample {
      RequestMetrics.RequestSample(
        method: method, info: info, status: status, arrived: arrived, isStreaming: isStreaming)
    }
  }

  private enum ResponseProgress: Equatable {
    case stream(ResponseReadProgress?)
    case socket(unsentCount: Int)
  }

  /// `deliver` receives the events of requests and their clients, in order.
  init(
    loop: EventLoop, logger: Logger, metrics: RequestMetrics,
    deliver: @escaping (APICore.Event) -> Void
  ) {
    self.loop = loop
    self.metrics = metrics
    self.deliver = deliver
    var limits = HTTPServerLimits()
    limits.bodyBytesMax = Self.bodyBytesMax
    // Keep-alive probes close the connections of unreachable clients, as in kube-apiserver.
    limits.keepAliveInterval = .seconds(30)
    server = HTTPServer(loop: loop, delegate: self, logger: logger, limits: limits)
  }

  func listen(
    on address: SocketAddress, _ settings: ChannelSettings
  ) throws(Errno) -> SocketAddress {
    guard let server else { preconditionFailure("the handler is closed") }
    return try server.listen(on: address, settings: settings)
  }

  func accept(
    from socket: consuming Socket, at host: SocketHost, _ settings: ChannelSettings
  ) throws(Errno) {
    guard let server else { preconditionFailure("the handler is closed") }
    try server.accept(from: socket, at: host, settings: settings)
  }

  func stopAccepting() { server?.stopAccepting() }

  func expectsRequests(within pause: Duration) -> Bool {
    server?.expectsRequests(within: pause) == true
  }

  /// Stops accepting connections, and closes each one after its last response.
  func drain() { server?.drain() }

  func close() { server?.close() }

  var connectionCount: Int { server?.connectionCount ?? 0 }

  func wantsGzip(_ id: RequestID) -> Bool { requests[id]?.wantsGzip == true }

  func isWatch(_ id: RequestID) -> Bool { requests[id]?.info?.verb == .watch }

  // MARK: - Responses

  /// Marks the request as relayed, so that `APICore` is notified of its response's progress.
  func markProxied(_ id: RequestID, adding fields: HeaderFields) {
    requests[id]?.addedFields = fields
    // The upstream server performs the WebSocket handshake.
    requests[id]?.handshake = nil
  }

  /// Notifies `APICore` that a relayed response has started, and returns its complete header
  /// fields.
  private func startResponse(_ id: RequestID, _ status: StatusCode, _ fields: HeaderFields)
    -> HeaderFields
  {
    guard let added = requests[id]?.addedFields else { return fields }
    deliver(.relayed(id, .started(status)))
    return HeaderFields(fields.filter { added[$0.name] == nil } + added)
  }

  func respond(_ id: RequestID, _ response: APIResponse) {
    let fields = startResponse(id, response.status, response.fields)
    guard var request = removeRequest(id) else { return }
    request.status = response.status
    metrics.recordFinished(request.sample)
    server?.respond(response.status, fields, body: response.body, on: request.stream)
  }

  func sendHead(_ id: RequestID, _ status: StatusCode, _ fields: HeaderFields) {
    guard let stream = requests[id]?.stream else { return }
    requests[id]?.status = status
    requests[id]?.isStreaming = true
    if let sample = requests[id]?.sample { metrics.recordStreaming(sample) }
    let fields = startResponse(id, status, fields)
    guard status == .ok, let handshake = requests[id]?.handshake else {
      server?.sendHead(status, fields, on: stream)
      return
    }
    let socket = WatchSocket(
      fields, onWritable: { [weak self] in self?.requestWritable(on: stream) },
      onClosed: { [weak self] in self?.requestClosed(on: stream) })
    requests[id]?.socket = socket
    let handshakeResponse = handshake.responseFields(subprotocol: handshake.subprotocols.first) {
      Digest.hash($0, .sha1)
    }
    if server?.switchProtocols(handshakeResponse, on: stream, to: socket) != true {
      requestClosed(on: stream)
    }
  }

  private func progress(of request: Request) -> ResponseProgress {
    request.socket.map { .socket(unsentCount: $0.unsentCount) }
      ?? .stream(server?.progress(of: request.stream))
  }

  func sendBody(_ id: RequestID, _ bytes: Bytes, isLast: Bool) {
    guard let request = requests[id] else { return }
    if isLast {
      _ = removeRequest(id)
      metrics.recordFinished(request.sample)
    }
    if let socket = request.socket {
      socket.send(bytes, isLast: isLast)
    } else {
      server?.sendBody(bytes, isLast: isLast, on: request.stream)
    }
    guard !isLast, !request.isCongested,
      request.socket?.isCongested ?? server?.isCongested(request.stream) == true
    else { return }
    requests[id]?.isCongested = true
    requests[id]?.lastProgress = progress(of: request)
    deliver(.congested(id))
    scheduleProgressCheck()
  }

  /// Responds with 101 and connects the client to a relay. Returns nil if the client has
  /// disconnected.
  func switchProtocols(_ id: RequestID, _ fields: HeaderFields) -> ChannelRelay? {
    let fields = startResponse(id, .switchingProtocols, fields)
    guard var request = requests.removeValue(forKey: id) else { return nil }
    request.status = .switchingProtocols
    request.isStreaming = true
    let sample = request.sample
    metrics.recordStreaming(sample)
    let onEnd = { [metrics, deliver] in
      metrics.recordFinished(sample)
      deliver(.relayed(id, .ended))
    }
    let relay = ChannelRelay { onEnd() }
    guard server?.switchProtocols(fields, on: request.stream, to: relay) == true else {
      onEnd()
      return nil
    }
    return relay
  }

  private func scheduleProgressCheck() {
    guard !isProgressCheckScheduled else { return }
    isProgressCheckScheduled = true
    loop.schedule(after: Self.progressCheckInterval) { [weak self] in
      self?.isProgressCheckScheduled = false
      self?.checkSlowClients()
    }
  }

  /// Resets the `APICore` timeout of each slow client that has read data since the last check.
  private func checkSlowClients() {
    for id in requests.filter({ $0.value.isCongested }).keys.sorted() {
      guard let request = requests[id], request.isCongested else { continue }
      scheduleProgressCheck()
      let current = progress(of: request)
      guard current != request.lastProgress else { continue }
      requests[id]?.lastProgress = current
      deliver(.congested(id))
    }
  }

  /// Aborts a response that cannot be completed, so that the client sees that it is truncated.
  func abort(_ id: RequestID) {
    guard let request = removeRequest(id) else { return }
    metrics.recordFinished(request.sample)
    if let socket = request.socket { return socket.abort() }
    server?.reset(request.stream, .internalError)
  }

  private func removeRequest(_ id: RequestID) -> Request? {
    let request = requests.removeValue(forKey: id)
    if request?.addedFields != nil { deliver(.relayed(id, .ended)) }
    return request
  }
}

extension RequestID {
  /// The ID is unique within a process: connection numbers increase, and a stream number is reused
  /// only after that stream ends.
  fileprivate init(_ stream: HTTPStreamID) {
    precondition(stream.connection <= UInt64(UInt32.max), "the connection numbers are exhausted")
    self.init(stream.connection << 32 | UInt64(stream.stream))
  }
}

extension RequestDispatcher: PlainHTTPDelegate {
  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    let id = RequestID(stream)
    let parsed = Self.apiRequest(request)
    requests[id] = Request(
      stream: stream, method: parsed.method, info: parsed.info, arrived: Machine.now(),
      wantsGzip: !request.peer.address.host.isLoopback && request.fields.acceptsGzip)
    if parsed.info?.verb == .watch { requests[id]?.handshake = WebSocketHandshake(parsed.fields) }
    metrics.recordArrival(parsed.method)
    deliver(.request(id, parsed))
  }

  private static func apiRequest(_ request: HTTPRequest) -> APIRequest {
    var parsed = APIRequest(
      method: request.method == get ? "GET" : request.method.text, target: request.target.text,
      fields: request.fields.withoutTokenSubprotocol, body: request.body)
    parsed.certificate = request.peer.identity.map {
      ClientCertificate(
        commonName: $0.commonName, organizations: $0.organizations, fingerprint: $0.fingerprint,
        notAfter: $0.notAfter)
    }
    parsed.address = request.peer.host
    parsed.authority = request.authority.text
    return parsed
  }

  /// Returns every rejection as a Status object, because clients print its message.
  func rejectionResponse(_ status: StatusCode, of request: HTTPRequest?) -> HTTPRejection {
    let apiStatus =
      switch status {
      case .contentTooLarge:
        APIStatus(
          413, "RequestEntityTooLarge",
          "Request entity too large: limit is \(Self.bodyBytesMax)")
      case .badRequest: APIStatus.badRequest("malformed HTTP request")
      default: APIStatus(Int(status.rawValue), "", status.reason)
      }
    if let request {
      let parsed = Self.apiRequest(request)
      deliver(.rejected(parsed, apiStatus.response))
      metrics.recordArrival(parsed.method)
      metrics.recordFinished(
        RequestMetrics.RequestSample(
          method: parsed.method, info: parsed.info, status: status, arrived: Machine.now(),
          isStreaming: false))
    }
    let response = apiStatus.response
    return HTTPRejection(fields: response.fields, body: response.body)
  }

  func requestClosed(on stream: HTTPStreamID) {
    let id = RequestID(stream)
    guard let request = removeRequest(id) else { return }
    metrics.recordFinished(request.sample)
    deliver(.closed(id))
  }

  func requestWritable(on stream: HTTPStreamID) {
    let id = RequestID(stream)
    guard requests[id]?.isCongested == true else { return }
    requests[id]?.isCongested = false
    deliver(.writable(id))
  }

  var grpcRejectionMessage: String { "this port serves the Kubernetes API, not gRPC" }
}
