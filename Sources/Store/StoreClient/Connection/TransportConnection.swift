import Base
package import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import Linux
import StoreClientCore
import Transport

/// Connects over TCP, and uses TLS if the endpoint or the credentials require it.
struct TransportConnector: MemberConnector {
  let credentials: StoreCredentials
  let options: StoreClientOptions
  let loop: EventLoop

  func connect(to endpoint: StoreEndpoint) throws(CallFailure) -> any MemberConnection {
    var channel = ChannelSettings(tls: try tlsContext(for: endpoint))
    channel.handshakeTimeout = options.dialTimeout
    var settings = GRPCClientSettings(channel: channel)
    settings.channel.connectTimeout = options.dialTimeout
    settings.keepAliveInterval = options.keepaliveTime
    settings.keepAliveTimeout = options.keepaliveTimeout
    if let bytesMax = options.responseBytesMax { settings.messageBytesMax = bytesMax }
    var target = Endpoint(host: endpoint.host, port: endpoint.port)
    target.socketPath = endpoint.socketPath
    let client = GRPCClient(target, loop: loop, settings: settings)
    let logger = Logger("client", minimum: options.logsRequests ? .debug : .info)
    return TransportConnection(endpoint: endpoint.text, client: client, logger: logger, loop: loop)
  }

  private func tlsContext(for endpoint: StoreEndpoint) throws(CallFailure) -> TLSContext? {
    guard endpoint.isSecure ?? credentials.requiresTLS else { return nil }
    do {
      return try TLSContext(credentials.tlsSettings(protocols: ["h2"]))
    } catch {
      throw CallFailure(error)
    }
  }
}

extension StoreCredentials {
  /// Whether endpoints without a scheme use TLS.
  package var requiresTLS: Bool {
    trustedCAs != nil || certificate != nil || skipsVerification
  }

  /// The TLS settings of a client that offers these ALPN protocols.
  package func tlsSettings(protocols: [String]) -> TLSSettings {
    var clientCredentials: TLSCredentials?
    if let certificate, let key {
      clientCredentials = TLSCredentials(certificateFile: certificate, privateKeyFile: key)
    }
    return TLSSettings(
      role: .client, credentials: clientCredentials, trustedFile: trustedCAs,
      verification: skipsVerification ? .none : .required, protocols: protocols)
  }
}

private final class TransportConnection: MemberConnection {
  /// With this metadata, a member that loses its leader ends the stream instead of leaving it idle.
  private static let requireLeaderMetadata: HeaderFields = ["hasleader": "true"]

  private let endpoint: String
  private let loop: EventLoop
  private let client: LoopBound<GRPCClient>
  private let logger: Logger

  init(endpoint: String, client: GRPCClient, logger: Logger, loop: EventLoop) {
    self.logger = logger
    self.endpoint = endpoint
    self.loop = loop
    self.client = LoopBound(client, on: loop)
  }

  /// The last reference may be released on any thread.
  deinit {
    loop.submit { [client] in client.value.close() }
  }

  func call(
    _ method: MethodPath, _ request: Bytes, token: String?, timeout: Duration,
    completion: @escaping (Result<Bytes, CallFailure>) -> Void
  ) -> any MemberStream {
    let stream = TransportStream(connection: self)
    let metadata = Self.metadata(token: token, requiresLeader: method == .leaseKeepAlive)
    logger.debug("request", ["endpoint": endpoint, "method": method.rawValue])
    let finish = { [endpoint, logger] (result: Result<Bytes, GRPCCallError>) in
      guard stream.markEnded() else { return }
      let result = result.mapError { CallFailure($0, endpoint: endpoint) }
      switch result {
      case .success(let response): logger.debug("response", ["bytes": response.count])
      case .failure(let failure): logger.debug("request failed", ["error": "\(failure)"])
      }
      completion(result)
    }
    let path = Bytes(method.rawValue)
    guard method == .rangeStream else {
      stream.call = client.value.startUnaryCall(
        path, request, metadata: metadata, timeout: timeout, completion: finish)
      return stream
    }
    var messages: [Bytes] = []
    stream.call = client.value.startCall(path, metadata: metadata, timeout: timeout) { event in
      switch event {
      case .opened, .writable: break
      case .message(let message): messages.append(message)
      case .ended(let error):
        finish(error.map { .failure($0) } ?? .success(Bytes(joining: messages)))
      }
    }
    stream.send(request)
    stream.call?.halfClose()
    return stream
  }

  private static func metadata(token: String?, requiresLeader: Bool) -> HeaderFields {
    var metadata = requiresLeader ? requireLeaderMetadata : HeaderFields()
    if let token { metadata.append("token", Bytes(token)) }
    return metadata
  }

  func openStream(
    _ method: MethodPath, _ firstMessage: Bytes, token: String?,
    handler: @escaping (StreamEvent) -> Void
  ) -> any MemberStream {
    let stream = TransportStream(connection: self)
    // A backup must also work when the cluster has no leader.
    let metadata = Self.metadata(token: token, requiresLeader: method != .snapshot)
    logger.debug("stream", ["endpoint": endpoint, "method": method.rawValue])
    stream.call = client.value.startCall(Bytes(method.rawValue), metadata: metadata, timeout: nil) {
      [endpoint, logger] event in
      switch event {
      case .opened, .writable: break
      case .message(let message): if !stream.isEnded { handler(.message(message)) }
      case .ended(let error):
        logger.debug("stream closed", ["error": error.map { "\($0)" } ?? "none"])
        if stream.markEnded() { handler(.ended(error.map { CallFailure($0, endpoint: endpoint) })) }
      }
    }
    stream.send(firstMessage)
    if !method.isClientStreaming { stream.call?.halfClose() }
    return stream
  }
}

private final class TransportStream: MemberStream {
  /// Retained until the stream ends, so that a connection outlives its streams.
  private var connection: TransportConnection?
  fileprivate var call: GRPCCall?

  init(connection: TransportConnection) { self.connection = connection }

  var isEnded: Bool { connection == nil }

  /// Returns false if the stream had already ended.
  func markEnded() -> Bool {
    guard !isEnded else { return false }
    (connection, call) = (nil, nil)
    return true
  }

  func send(_ message: Bytes) { call?.send(message) }
  func pause() { call?.pauseReceiving() }
  func resume() { call?.resumeReceiving() }

  func cancel() {
    let call = call
    if markEnded() { call?.cancel() }
  }
}

// MARK: - Errors

extension CallFailure {
  init(_ error: GRPCCallError, endpoint: String) {
    func connectionFailure(_ reason: String) -> ConnectionFailure {
      ConnectionFailure(endpoint: endpoint, reason: reason)
    }
    switch error {
    case .status(let status):
      self = .status(EtcdStatus(code: status.code, text: status.message))
    case .unreachable(let reason): self = .notSent(connectionFailure(reason.text))
    case .notProcessed: self = .notSent(connectionFailure("the member is closing the connection"))
    case .lost(let loss): self = .lost(connectionFailure(loss.text))
    case .deadlineExceeded(wasSent: true): self = .deadline
    case .deadlineExceeded(wasSent: false): self = .notConnected(to: endpoint)
    // A caller that cancels its own call gets no callback, so a cancellation here means that the
    // connection was closed.
    case .cancelled: self = .lost(connectionFailure("the connection was canceled"))
    }
  }

  init(_ error: CryptoError) {
    switch error {
    case .file(let path, _, let reason): self = .credentials(path: path, reason: reason)
    case .encryptedKey(let path):
      self = .credentials(path: path, reason: CryptoError.encryptedKeyReason(path))
    case .keyMismatch(let certificate, let key):
      self = .credentials(
        path: key, reason: "the key does not match the certificate \(certificate)")
    case .notPEM(let reason), .invalidProfile(let reason), .invalidPolicy(let reason),
      .library(let reason):
      self = .credentials(path: "", reason: reason)
    }
  }
}

extension DialError {
  fileprivate var text: String {
    switch self {
    case .unresolved(.failed(let host, let reason)): "cannot resolve \(host): \(reason)"
    case .unresolved(.system(let host, let error)): "cannot resolve \(host): \(error)"
    case .channel(.system(let error)): error.description
    case .channel(.crypto(let error)): "\(error)"
    case .closed(_, let reason): reason.text
    case .noCommonProtocol: "the server does not support HTTP/2 over TLS"
    case .cancelled: "connection attempt canceled"
    }
  }
}

extension CallInterruptionReason {
  fileprivate var text: String {
    switch self {
    case .closed(let reason): reason.text
    case .reset(let code): "stream reset: \(code)"
    case .protocolError: "the server's response is not HTTP/2; the endpoint may require https"
    case .pingTimeout: "keepalive ping timed out"
    }
  }
}

extension ChannelCloseReason {
  fileprivate var text: String {
    switch self {
    case .local: "closed by the client"
    case .peer: "closed by the server"
    case .connection(let error): error.description
    case .connectTimedOut: "connection timed out"
    case .tls(.certificateRejected(_, let reason)): "server certificate rejected: \(reason)"
    case .tls(.noPeerCertificate): "no certificate from the server"
    case .tls(.protocolFailure(let reason)): "TLS: \(reason)"
    case .tls(.truncated): "connection closed unexpectedly"
    case .handshakeTimedOut: "TLS handshake timed out"
    }
  }
}
