import APIServerCore
import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import Transport

/// Sends requests to webhooks and token issuers. Call all methods on the loop's thread.
final class OutboundHTTPClient {
  private let workers: WorkerPool
  private let loop: EventLoop
  /// One client for each CA bundle, so that a connection verified against one bundle never serves a
  /// call that trusts another. The most recently used client is last.
  private var clients: [ClientsForCABundle] = []

  private struct ClientsForCABundle {
    let caBundle: Bytes
    let client: HTTPClient
    let external: ExternalHTTPClient
  }

  private static let clientCountMax = 64
  /// The upper limit for any call. A call's own timeout also covers dialing and the handshake.
  private static let timeoutMax = Duration.seconds(60)

  init(workers: WorkerPool, loop: EventLoop) {
    self.workers = workers
    self.loop = loop
  }

  /// `completion` receives the outcomes in the order of the calls, and is never called
  /// synchronously.
  func sendAll(_ calls: [OutboundCall], completion: @escaping ([OutboundCall.Outcome]) -> Void) {
    guard !calls.isEmpty else { return loop.submitLocally { completion([]) } }
    var outcomes = [OutboundCall.Outcome?](repeating: nil, count: calls.count)
    var pendingCount = calls.count
    for (index, call) in calls.enumerated() {
      send(call) { outcome in
        outcomes[index] = outcome
        pendingCount -= 1
        if pendingCount == 0 { completion(outcomes.compactMap { $0 }) }
      }
    }
  }

  func close() {
    for entry in clients { entry.client.close() }
    clients = []
  }

  private func send(_ call: OutboundCall, completion: @escaping (OutboundCall.Outcome) -> Void) {
    func completeWithFailure(_ reason: String) {
      loop.submitLocally { completion(.failed(reason)) }
    }
    guard let port = UInt16(exactly: call.port) else {
      return completeWithFailure("dial tcp: address \(call.port): invalid port")
    }
    guard let entry = clients(trusting: call.caBundle) else {
      return completeWithFailure(
        "unable to load root certificates: unable to parse bytes as PEM block")
    }
    func finish(_ result: HTTPClient.Outcome) { completion(Self.outcome(of: call, result)) }
    let (method, timeout) = (Bytes(call.method), min(call.timeout, Self.timeoutMax))
    if let url = call.externalURL {
      let request = ExternalRequest(method, url, fields: call.fields, body: call.body)
      return entry.external.send(request, timeout: timeout, completion: finish)
    }
    var request = HTTPClient.Request(method, call.target, fields: call.fields, body: call.body)
    if call.fields["user-agent"] == nil {
      request.fields.append("user-agent", ExternalRequest.userAgent)
    }
    let server = HTTPClient.Server(
      Endpoint(host: call.address ?? call.host, port: port), named: call.host)
    entry.client.send(request, to: server, timeout: timeout, completion: finish)
  }

  /// Returns nil if the CA bundle does not contain PEM certificates.
  private func clients(trusting caBundle: Bytes) -> ClientsForCABundle? {
    if let index = clients.lastIndex(where: { $0.caBundle == caBundle }) {
      clients.append(clients.remove(at: index))
      return clients.last
    }
    var tls = TLSSettings.client(trustedFile: nil, protocols: ["http/1.1"])
    tls.trustedPEM = caBundle
    var settings = ChannelSettings(workers: workers)
    do { settings.tls = try TLSContext(tls) } catch { return nil }
    (settings.connectTimeout, settings.handshakeTimeout) = (Self.timeoutMax, Self.timeoutMax)
    if clients.count == Self.clientCountMax { clients.removeFirst().client.close() }
    clients.append(
      ClientsForCABundle(
        caBundle: caBundle, client: HTTPClient(loop: loop, settings: settings),
        external: ExternalHTTPClient(loop: loop, settings: settings)))
    return clients.last
  }

  // MARK: - Outcomes

  static func outcome(of call: OutboundCall, _ result: HTTPClient.Outcome) -> OutboundCall.Outcome {
    switch result {
    case .success(let response):
      .responded(APIResponse(response.status, response.fields, body: response.body))
    case .failure(let error): .failed(errorMessage(error, host: call.host))
    }
  }

  /// Formats an error as Go does, because operators search for these messages.
  private static func errorMessage(_ error: HTTPClientError, host: String) -> String {
    switch error {
    case .timedOut: "context deadline exceeded"
    case .unreachable(.unresolved): "dial tcp: lookup \(host): no such host"
    case .unreachable(.closed(_, .tls(.certificateRejected(let code, let reason)))):
      "tls: failed to verify certificate: x509: \(verificationMessage(code, host: host) ?? reason)"
    case .unreachable(.closed(_, .tls(.protocolFailure(let reason)))): "tls: \(reason)"
    case .unreachable(.closed(_, .tls(.truncated))), .truncated(.peer),
      .truncated(.tls(.truncated)):
      "EOF"
    case .unreachable(.closed(let address, let reason)):
      "dial tcp \(address): connect: \(reason.description.lowercased())"
    case .unreachable, .unsupportedScheme, .invalidResponse, .truncated, .bodyTooLarge,
      .invalidProxy, .rejectedByProxy:
      error.description
    }
  }

  /// Returns Go's message for a common OpenSSL X509_V_ERR code, or nil.
  private static func verificationMessage(_ code: Int, host: String) -> String? {
    switch code {
    case 2, 7, 18...21: "certificate signed by unknown authority"
    case 9, 10: "certificate has expired or is not yet valid"
    case 62, 64: "certificate is not valid for \(host)"
    default: nil
    }
  }
}
