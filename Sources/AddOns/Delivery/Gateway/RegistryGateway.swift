import Base
import Cryptography
import DeliveryCore
public import EventLoop
import HTTP
import JSON
public import KubeClient
public import KubeClientCore
public import Linux
import Transport

/// Forwards pods' requests to the cluster's registry, if `GatewayRequest` allows them.
///
/// It runs on the event loop's thread for the lifetime of the process.
public final class RegistryGateway {
  let loop: EventLoop
  let registry: SocketAddress
  let registrySettings: ChannelSettings
  private let podSettings: ChannelSettings
  private let secret: APIObjectReference
  private let client: APIClient
  private let logger: Logger
  private var listener: TCPListener?
  private var connectionCounts: [SocketHost: Int] = [:]

  /// The connection limit for one pod, so that it cannot use all file descriptors. Buildah
  /// transfers six layers concurrently.
  private static let connectionsPerPeerMax = 128

  /// The directory must contain `ca.crt`, `serving.crt` and `serving.key`. The Secret contains the
  /// registry password.
  public init(
    to registry: SocketAddress, certificates directory: String, secret: APIObjectReference,
    client: APIClient, loop: EventLoop,
    logger: Logger
  ) throws {
    let credentials = TLSCredentials(
      certificateFile: directory + "/serving.crt", privateKeyFile: directory + "/serving.key")
    podSettings = ChannelSettings(
      tls: try TLSContext(.server(credentials, protocols: ["http/1.1"])))
    var settings = ChannelSettings(
      tls: try TLSContext(.client(trustedFile: directory + "/ca.crt", protocols: ["http/1.1"])))
    // Use a long timeout, because the registry is paused during garbage collection.
    settings.handshakeTimeout = .seconds(300)
    registrySettings = settings
    self.registry = registry
    self.secret = secret
    self.client = client
    self.loop = loop
    self.logger = logger
  }

  public func listen(on address: SocketAddress) throws {
    listener = try TCPListener(on: address, loop: loop) { [self] socket, peer in
      guard connectionCounts[peer.host, default: 0] < Self.connectionsPerPeerMax else { return }
      do {
        let exchange = GatewayRequestRelay(gateway: self)
        exchange.pod = try Channel(
          accepting: socket, peer: peer, loop: loop, settings: podSettings, delegate: exchange)
        connectionCounts[peer.host, default: 0] += 1
      } catch {
        logger.warn("failed to accept a connection", ["peer": peer, "error": "\(error)"])
      }
    }
  }

  func connectionEnded(from host: SocketHost) {
    connectionCounts[host] = connectionCounts[host].flatMap { $0 > 1 ? $0 - 1 : nil }
  }

  /// Authenticates and authorizes the request with a TokenReview, and then makes the exchange
  /// forward or reject it.
  func authorize(_ request: GatewayRequest, of exchange: GatewayRequestRelay) {
    let exchange = LoopBound(exchange, on: loop)
    Task(executorPreference: loop) { [client, secret] in
      do {
        let reviews = "/apis/authentication.k8s.io/v1/tokenreviews"
        try request.authorize(by: try await client.create(request.makeTokenReview(), in: reviews))
        let encoded = try await client.get(secret.path)?["data"]?["password"]?.string
        guard let password = encoded.flatMap(Base64.decode) else {
          throw APIFailure("the registry add-on is not enabled; run: keelson addon enable registry")
        }
        exchange.value.forward(head: request.forwardedHead(password: password))
      } catch {
        exchange.value.reject(
          error as? GatewayRequest.Rejection ?? .init(.serviceUnavailable, "\(error)"))
      }
    }
  }
}
