import APIServerCore
import Base
import Cryptography
import EventLoop
import HTTP
import Transport

/// The API server's client for extension API servers. It presents the proxy client certificate, and
/// verifies each server as its APIService specifies. Call all methods on the loop's thread.
final class FrontProxyClient {
  private let credentials: TLSCredentials?
  private let workers: WorkerPool
  private let loop: EventLoop
  /// The HTTP clients, oldest first. Each keeps the connections of the availability checks open.
  private var clients: [(trust: TrustSettings, client: HTTPClient)] = []

  private static let clientCountMax = 64

  private struct TrustSettings: Hashable {
    let caBundle: Bytes
    let verifiesServer: Bool
  }

  struct SetupError: Error {
    let text: String
  }

  init(_ credentials: TLSCredentials?, workers: WorkerPool, loop: EventLoop) {
    self.credentials = credentials
    self.workers = workers
    self.loop = loop
  }

  /// Starts a call whose response is streamed, with no limit on its duration.
  func startStreamingCall(
    _ extensionCall: ExtensionServerRequest, handler: @escaping (HTTPStreamEvent) -> Void
  ) throws(SetupError) -> HTTPConnection {
    let call = extensionCall.call
    var fields = call.fields
    fields.append("host", Bytes(call.host))
    let server = HTTPClient.Server(try Self.endpoint(of: call), named: call.host)
    return try client(for: extensionCall).stream(
      .init(Bytes(call.method), call.target, fields: fields, body: call.body), to: server,
      headTimeout: call.timeout, handler: handler)
  }

  /// `completion` receives the outcomes in the order of the calls.
  func sendAll(
    _ calls: [ExtensionServerRequest], completion: @escaping ([OutboundCall.Outcome]) -> Void
  ) {
    var outcomes = [OutboundCall.Outcome?](repeating: nil, count: calls.count)
    func record(_ outcome: OutboundCall.Outcome, at index: Int) {
      outcomes[index] = outcome
      if !outcomes.contains(nil) { completion(outcomes.compactMap { $0 }) }
    }
    for (index, extensionCall) in calls.enumerated() {
      let call = extensionCall.call
      let request = HTTPClient.Request(Bytes(call.method), call.target, fields: call.fields)
      do throws(SetupError) {
        let server = HTTPClient.Server(try Self.endpoint(of: call), named: call.host)
        try client(for: extensionCall).send(request, to: server, timeout: call.timeout) {
          record(OutboundHTTPClient.outcome(of: call, $0), at: index)
        }
      } catch {
        record(.failed(error.text), at: index)
      }
    }
  }

  func close() {
    for entry in clients { entry.client.close() }
    clients = []
  }

  private static func endpoint(of call: OutboundCall) throws(SetupError) -> Endpoint {
    guard let port = UInt16(exactly: call.port) else {
      throw SetupError(text: "invalid port \(call.port)")
    }
    return Endpoint(host: call.address ?? call.host, port: port)
  }

  private func client(for extensionCall: ExtensionServerRequest) throws(SetupError) -> HTTPClient {
    let trust = TrustSettings(
      caBundle: extensionCall.call.caBundle, verifiesServer: extensionCall.verifiesServer)
    if let known = clients.first(where: { $0.trust == trust }) { return known.client }
    guard let credentials else {
      throw SetupError(text: "this API server was started without --proxy-client-cert-file")
    }
    var tls = TLSSettings.client(credentials, trustedFile: nil, protocols: ["http/1.1"])
    if trust.verifiesServer { tls.trustedPEM = trust.caBundle } else { tls.verification = .none }
    var settings = ChannelSettings(workers: workers)
    do throws(CryptoError) {
      settings.tls = try TLSContext(tls)
    } catch {
      throw SetupError(text: "cannot load caBundle or --proxy-client-cert-file: \(error)")
    }
    if clients.count == Self.clientCountMax { clients.removeFirst().client.close() }
    let client = HTTPClient(loop: loop, settings: settings)
    clients.append((trust, client))
    return client
  }
}
