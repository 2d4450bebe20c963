public import Base
import Cryptography
public import HTTP
import ImageStoreCore
public import Transport

/// The connections to a registry or an object storage service, direct or through a proxy. Requests
/// may be sent concurrently, and reuse an idle connection if there is one.
public final class RegistryConnections: Sendable {
  private let timeout: Duration
  private let trust: TrustSource
  private let idle = Guarded<[(origin: String, connection: BlockingHTTPConnection)]>([])
  /// The TLS contexts, cached because loading the system's CA certificates takes longer than
  /// fetching a small layer.
  private let contexts = Guarded<[RegistrySettings.TLSOptions?: TLSContext]>([:])

  private enum TrustSource {
    case registry(RegistryEndpoint, RegistrySettings)
    case file(String?)
  }

  /// A response whose body can be read from `connection`.
  public struct Response {
    public let status: StatusCode
    public let fields: HeaderFields
    public let connection: BlockingHTTPConnection
  }

  /// The limit on idle connections, because redirects can point to any number of hosts.
  private static let idleCountMax = 16

  init(to endpoint: RegistryEndpoint, settings: RegistrySettings) {
    timeout = settings.stallTimeout
    trust = .registry(endpoint, settings)
  }

  /// Trusts the system's CAs and those in `trustedFile`. `timeout` limits each wait for data.
  public init(trustedFile: String?, timeout: Duration) {
    self.timeout = timeout
    trust = .file(trustedFile)
  }

  /// Sends a request and passes the response to `read`. The connection is reused if `read`
  /// consumes the whole body.
  public func send<Value>(
    _ method: Bytes, _ url: URL, fields: HeaderFields, body: Bytes,
    through proxy: HTTPProxy?, read: (Response) throws -> Value
  ) throws -> Value {
    let origin = "\(url.scheme)://\(url.authority)"
    let message = HTTPClient.Request(ExternalRequest(method, url, fields: fields, body: body))
    let response =
      try sendOverIdleConnection(message, to: origin)
      ?? Self.send(
        message,
        over: BlockingHTTPConnection(
          to: url, through: proxy, tls: tlsContext(for: url), timeout: timeout))
    let value = try read(response)
    let connection = response.connection
    if connection.isReusable() {
      idle.withLock { $0 = $0.suffix(Self.idleCountMax - 1) + [(origin, connection)] }
    }
    return value
  }

  /// Returns nil if there is no idle connection, or if the server has closed it.
  private func sendOverIdleConnection(
    _ message: HTTPClient.Request, to origin: String
  ) throws(HTTPClientError) -> Response? {
    let connection = idle.withLock { idle -> BlockingHTTPConnection? in
      guard let index = idle.lastIndex(where: { $0.origin == origin }) else { return nil }
      return idle.remove(at: index).connection
    }
    guard let connection, connection.isReusable() else { return nil }
    do {
      return try Self.send(message, over: connection)
    } catch {
      guard case .truncated = error else { throw error }
      return nil
    }
  }

  private static func send(
    _ message: HTTPClient.Request, over connection: BlockingHTTPConnection
  ) throws(HTTPClientError) -> Response {
    let (status, fields) = try connection.send(message)
    return Response(status: status, fields: fields, connection: connection)
  }

  private func tlsContext(for url: URL) throws(ImageError) -> TLSContext? {
    guard url.scheme == "https" else { return nil }
    let server: RegistrySettings.TLSOptions?
    let trustedFile: String?
    switch trust {
    case .registry(let endpoint, let settings):
      server = settings.tlsOptions(for: url, from: endpoint)
      trustedFile = server?.trustedFile
    case .file(let path): (server, trustedFile) = (nil, path)
    }
    if let cached = contexts.withLock({ $0[server] }) { return cached }
    var tls = TLSSettings.client(trustedFile: trustedFile, protocols: ["http/1.1"])
    tls.includesSystemRoots = server?.includesSystemRoots ?? true
    if server?.skipsVerification == true { tls.verification = .none }
    if let certificate = server?.certificateFile, let key = server?.keyFile {
      tls.credentials = TLSCredentials(certificateFile: certificate, privateKeyFile: key)
    }
    do throws(CryptoError) {
      let context = try TLSContext(tls)
      contexts.withLock { $0[server] = context }
      return context
    } catch {
      throw .connection(subject: "TLS for \(url.authority)", reason: error.description)
    }
  }
}
