import Base
import Cryptography
import EtcdAPI
import EventLoop
import HTTP
import KVStore
import Linux
import StoreServerCore
import Transport

/// The listeners for clients and for metrics, and the state of their requests.
///
///     gRPC -----------+                                   +--> gRPC
///                     +-> +Calls -> member -> +Responses--+
///     JSON (+Gateway)-+                                   +--> JSON (+Gateway)
///
/// `+Endpoints` serves the other HTTP paths, and `+Health` the health checks.
final class ClientPort: HTTPServerDelegate {
  let logger: Logger
  let loop: EventLoop
  let methods = MethodTable()
  let gateway: GatewayOptions
  /// The largest request message, in its protobuf encoding.
  let messageBytesMax: Int
  var calls = CallTable()
  /// The entries of `calls` that came through the JSON gateway.
  var gatewayCalls = IntegerMap<RequestOrigin, GatewayCall>()
  var identities: [CertificateIdentity: ClientIdentity] = [:]
  /// The identity of the latest call. The next one usually comes on the same connection.
  var lastCaller: (connection: UInt64, identity: ClientIdentity)?
  /// Whether `--client-cert-auth` makes a certificate's CN the name of a user.
  let trustsCommonName: Bool
  /// Nil if `--auth-token` is empty.
  var tokens: StoreAuthTokens?
  let passwords: PasswordWorkers
  var probes = HealthProbeTracker()
  var healthWatches = HealthWatches()
  var checksums = BackupChecksums()
  var isLearner = false
  var streamsRequiringLeader: Set<RequestOrigin> = []
  var ticksWithoutLeader = 0
  /// Whether the member's disk is not responding, and clients must use another member.
  var redirectsClients = false
  /// The server that owns this port. The reference is strong until `close`, because each use of an
  /// unowned reference is costly.
  private(set) var owner: StoreServer?
  private(set) var server: HTTPServer?
  private var metricsServer: HTTPServer?
  private let metricsDelegate = MetricsPort()

  /// The first connection number of `metricsServer`, which keeps the two servers' streams distinct.
  private static let firstMetricsConnection: UInt64 = 1 << 62

  init(loop: EventLoop, configuration: StoreConfiguration, logger: Logger) throws(Errno) {
    self.logger = logger
    self.loop = loop
    gateway = configuration.gateway
    let auth = configuration.auth
    trustsCommonName = auth.trustsCommonName
    tokens = auth.usesTokens ? StoreAuthTokens(key: auth.key, lifetime: auth.tokenLifetime) : nil
    passwords = try PasswordWorkers(cost: auth.bcryptCost, loop: loop)
    messageBytesMax = configuration.requestBytesMax + (512 << 10)
    var limits = HTTPServerLimits()
    limits.messageBytesMax = messageBytesMax
    // Allow twice the size, because Base64 and field names make JSON longer than the protobuf
    // encoding.
    limits.bodyBytesMax = 2 * messageBytesMax
    limits.http2.concurrentStreamsMax = configuration.streamsPerConnectionMax
    (limits.keepAliveInterval, limits.keepAliveTimeout) = configuration.keepAlive.values
    server = HTTPServer(loop: loop, delegate: self, logger: logger, limits: limits)
    var metricsLimits = HTTPServerLimits()
    (metricsLimits.priority, metricsLimits.connectionsMax) = (.health, 256)
    metricsServer = HTTPServer(
      loop: loop, delegate: metricsDelegate, logger: logger, limits: metricsLimits,
      firstConnection: Self.firstMetricsConnection)
    metricsDelegate.port = self
  }

  func listen(
    on socket: consuming Socket, at host: SocketHost, settings: ChannelSettings
  ) throws(Errno) {
    guard let server else { return }
    try server.accept(from: socket, at: host, settings: settings)
  }

  /// Listens on an unauthenticated port for health checks and metrics, which rejects gRPC calls.
  func listenForMetrics(
    on socket: consuming Socket, at host: SocketHost, settings: ChannelSettings
  ) throws(Errno) {
    guard let metricsServer else { return }
    try metricsServer.accept(from: socket, at: host, settings: settings)
  }

  func attachToServer(_ owner: StoreServer) {
    self.owner = owner
  }

  /// Stops accepting connections and calls (GOAWAY). Streams end after their pending output, so
  /// that their clients move to another member. Unary calls still get their responses.
  func drain() {
    server?.drain()
    metricsServer?.drain()
    endHealthWatches()
    for origin in calls.openStreams { rejectCall(origin, .stopped) }
  }

  var isDrained: Bool { server?.connectionCount == 0 && metricsServer?.connectionCount == 0 }

  func close() {
    server?.close()
    metricsServer?.close()
    owner = nil
  }

  var httpMetrics: HTTPServerMetrics? { server?.metrics }

  func server(of stream: HTTPStreamID) -> HTTPServer? {
    stream.connection >= Self.firstMetricsConnection ? metricsServer : server
  }

  // MARK: - gRPC

  /// The tags of calls that the `StoreMember` does not serve. Other calls have their `RPCMethod` as
  /// the tag.
  private enum CallTag {
    static let healthCheck = UInt32.max
    static let healthWatch = UInt32.max - 1
  }

  func callOpened(
    _ call: GRPCRequest, on stream: HTTPStreamID, from peer: HTTPPeer
  ) -> CallAdmission {
    switch methods[call.path] {
    case .core(let method):
      if shouldRedirect(method) { return .rejectUnprocessed }
      do throws(EtcdStatus) {
        try openCall(method, on: RequestOrigin(stream), from: peer, metadata: call.fields)
        return .accept(tag: UInt32(method.rawValue))
      } catch {
        return .reject(GRPCStatus(error))
      }
    case .healthCheck: return .accept(tag: CallTag.healthCheck)
    case .healthWatch: return .accept(tag: CallTag.healthWatch)
    case .unimplemented(let status): return .reject(GRPCStatus(status))
    }
  }

  func callReceived(_ message: Bytes, on stream: HTTPStreamID, tag: UInt32) {
    switch tag {
    case CallTag.healthCheck: checkHealth(message, on: stream)
    case CallTag.healthWatch: watchHealth(message, on: stream)
    default: receive(message, on: RequestOrigin(stream))
    }
  }

  func callHalfClosed(on stream: HTTPStreamID, tag: UInt32) {
    if tag < CallTag.healthWatch { handleHalfClose(RequestOrigin(stream)) }
  }

  func callClosed(on stream: HTTPStreamID, tag: UInt32) {
    if tag == CallTag.healthWatch { healthWatches.remove(stream) }
    if tag < CallTag.healthWatch { cancelCall(RequestOrigin(stream)) }
  }

  func callWritable(on stream: HTTPStreamID, tag: UInt32) {
    if tag < CallTag.healthWatch { resumeCall(RequestOrigin(stream)) }
  }

  // MARK: - HTTP

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    // TLS already prevents DNS rebinding, since the certificate names the host.
    let isForGateway = gateway.isEnabled && GatewayRoute.isGatewayPath(request.target)
    guard
      request.peer.isSecure
        || gateway.allows(authority: request.authority, isForGateway: isForGateway)
    else {
      return rejectHost(of: request, on: stream)
    }
    let cors = gateway.corsFields(for: request.fields)
    if request.method == Self.options {
      server?.respond(.ok, cors, on: stream)
    } else if isForGateway {
      serveGateway(request, cors: cors, on: stream)
    } else {
      serveHTTPEndpoint(request, cors: cors, on: stream)
    }
  }

  private static let options: Bytes = "OPTIONS"

  func requestClosed(on stream: HTTPStreamID) { cancelCall(RequestOrigin(stream)) }
  func requestWritable(on stream: HTTPStreamID) { resumeCall(RequestOrigin(stream)) }
}

/// The delegate of `--listen-metrics-urls`, which serves neither gRPC nor the gateway.
private final class MetricsPort: PlainHTTPDelegate {
  weak var port: ClientPort?

  var grpcRejectionMessage: String { "this port serves health and metrics only" }
  func requestClosed(on stream: HTTPStreamID) {}

  func received(_ request: HTTPRequest, on stream: HTTPStreamID) {
    port?.serveHTTPEndpoint(request, cors: HeaderFields(), on: stream)
  }
}

extension RequestOrigin {
  init(_ stream: HTTPStreamID) { self.init(connection: stream.connection, stream: stream.stream) }

  var id: HTTPStreamID { HTTPStreamID(connection: connection, stream: stream) }
}

extension GRPCStatus {
  init(_ status: EtcdStatus) { self.init(code: status.code, message: status.text) }
}
