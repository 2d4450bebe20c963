import ACMECore
import Base
import ControllerRuntime
import Cryptography
public import EventLoop
import JSON
public import KubeClient
import KubeClientCore
import Linux
import Objects
import ReconcilerKit
import Transport

/// The process of the `acme` add-on. It places the orders of a `CertificateController`.
public struct CertificateIssuer: Sendable {
  private let server: String
  private let email: String?
  private let client: APIClient
  private let http: HTTPClient
  private let logger: Logger

  /// Without a `caFile`, the host's CA certificates verify the server.
  public init(server: String, email: String?, caFile: String?, client: APIClient, logger: Logger)
    throws
  {
    let tls = try TLSContext(.client(trustedFile: caFile, protocols: ["http/1.1"]))
    let settings = ChannelSettings(tls: tls, workers: try WorkerPool(threads: 2))
    http = HTTPClient(loop: client.loop, settings: settings, bodyBytesMax: 1 << 20)
    (self.server, self.email, self.client, self.logger) = (server, email, client, logger)
  }

  /// Starts the controller, which runs until the process exits.
  public func start() -> AnyObject {
    let controller = APIController(
      CertificateController(server: server, inspect: Self.validity), client: client, logger: logger)
    let bound = LoopBound(controller, on: client.loop)
    controller.afterDecision = {
      for order in bound.value.decisions.takeOrders() {
        Task(executorPreference: client.loop) {
          await place(order)
          client.loop.submit { bound.value.decisions.finish(order) }
        }
      }
    }
    Task(executorPreference: client.loop) {
      // The nodes need the thumbprint before the first order, which tries again if this fails.
      do { _ = try await accountKey() } catch {
        logger.warn("cannot load the account key", ["error": "\(error)"])
      }
    }
    controller.start()
    return controller
  }

  private static func validity(of chain: Bytes, for hosts: [String]) -> ClosedRange<WallTime>? {
    guard let leaf = try? Certificate(pem: chain), hosts.allSatisfy(leaf.covers(hostName:)),
      leaf.notBefore <= leaf.notAfter
    else { return nil }
    return leaf.notBefore...leaf.notAfter
  }

  private func place(_ order: CertificateOrder) async {
    var failure: String?
    do { try await issue(order) } catch { failure = "\(error)" }
    logger.log(
      failure == nil ? .info : .warn, failure ?? "stored a certificate",
      ["hosts": order.hosts.joined(separator: ",")])
    for event in order.events(failure: failure, at: Machine.wallTime()) {
      do { try await client.perform(event) } catch {
        logger.warn("cannot create an Event", ["error": error])
      }
    }
  }

  private func issue(_ order: CertificateOrder) async throws {
    let key = try PrivateKey.generate()
    let request = try ACMEKey(key).certificateRequest(for: order.hosts)
    // A certificate that cannot be stored would still count against the CA's weekly limit.
    try await client.perform(order.write(chain: Bytes(), key: key.pem()).dryRun)
    var session = try await ACMESession(server: server, email: email, key: accountKey(), http: http)
    let chain = try await session.order(order.hosts, request: request)
    guard Self.validity(of: chain, for: order.hosts) != nil,
      try Certificate(pem: chain).belongs(to: key)
    else {
      throw ACMESession.Failure("the CA returned a certificate for another key or other hosts")
    }
    try await client.perform(order.write(chain: chain, key: key.pem()))
  }

  private func accountKey() async throws -> ACMEKey {
    let address = ObjectAddress(
      "v1", "Secret", namespace: ACMENames.account.namespace, name: ACMENames.account.name)
    let secret = try await client.get(address.path) ?? .null
    if let pem = secret.at("data", "key").string.flatMap(Base64.decode) {
      return try ACMEKey(PrivateKey(pem: pem))
    }
    let generated = try PrivateKey.generate()
    let key = try ACMEKey(generated)
    try await client.patch(
      address.path,
      merging: [
        "metadata": ["resourceVersion": secret.at("metadata", "resourceVersion")],
        "stringData": [
          "key": .string(generated.pem().text), "thumbprint": .string(key.thumbprint),
        ],
      ])
    return key
  }
}
