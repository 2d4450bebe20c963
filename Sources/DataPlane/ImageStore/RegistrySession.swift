import Base
import Cryptography
import EventLoop
import HTTP
import ImageStoreCore
import Linux
import Transport

/// Fetches the parts of one image from one registry endpoint, with one credential. Fetches may run
/// concurrently, and share the access token and the connections.
final class RegistrySession: Sendable {
  let route: PullPlan.EndpointWithCredential
  private let settings: RegistrySettings
  private let connections: RegistryConnections
  private let authorization = Guarded<String?>(nil)

  private enum AttemptResult {
    /// The content was received, with the digest that the server specified.
    case done(ContentDigest?)
    case next(after: Duration)
  }

  /// The size limit for the body of a token or error response.
  private static let bodyBytesMax = 256 << 10

  init(_ route: PullPlan.EndpointWithCredential, settings: RegistrySettings) {
    self.route = route
    self.settings = settings
    connections = RegistryConnections(to: route.endpoint, settings: settings)
  }

  /// The pod's secret, if the registry has required authentication.
  var usedSecret: RegistryCredential? { authorization.withLock { $0 } == nil ? nil : route.secret }

  /// Appends the missing content to a partial blob, and stops once that exceeds `bytesMax`.
  /// Returns the digest that the server specifies, if any.
  @discardableResult
  func fetch(
    _ resource: RegistryFetch.Resource, into partialBlob: PartialBlob, bytesMax: Int64,
    progress: (Int64) -> Void = { _ in }
  ) throws -> ContentDigest? {
    try fetchUntilComplete(resource, into: partialBlob) { part in
      try partialBlob.append(part)
      progress(min(partialBlob.sizeBytes, bytesMax))
      return partialBlob.sizeBytes <= bytesMax
    }
  }

  /// Returns the digest of a manifest from a HEAD request, or nil if a GET request is needed.
  func fetchManifestDigest(of version: ImageReference.TagOrDigest) throws -> ContentDigest? {
    do { return try fetchUntilComplete(.manifest(version), into: nil) { _ in false } } catch {
      guard let imageError = error as? ImageError,
        RegistryFetch.shouldRetryWithGet(after: imageError)
      else { throw error }
      return nil
    }
  }

  /// Sends requests until the content is complete or `store` returns false. Without a partial blob,
  /// it sends HEAD instead of GET.
  private func fetchUntilComplete(
    _ resource: RegistryFetch.Resource, into partialBlob: PartialBlob?,
    store: (Bytes) throws -> Bool
  ) throws -> ContentDigest? {
    var fetch = try RegistryFetch(
      resource, on: route, authorization: authorization.withLock { $0 }, isHead: partialBlob == nil)
    while true {
      switch try sendNextRequest(&fetch, into: partialBlob, store: store) {
      case .done(let digest): return digest
      case .next(let delay): if delay > .zero { _ = try EventLoop().run(atMost: delay) { false } }
      }
    }
  }

  private func sendNextRequest(
    _ fetch: inout RegistryFetch, into partialBlob: PartialBlob?, store: (Bytes) throws -> Bool
  ) throws -> AttemptResult {
    let request = fetch.nextRequest(storedBytes: partialBlob?.sizeBytes ?? 0)
    let proxy = try settings.proxy(for: request.url)
    let subject = fetch.subject + (proxy.map { " through \($0)" } ?? "")
    let failure: (error: ImageError, isTemporary: Bool)
    do {
      return try connections.send(
        request.method, request.url, fields: request.fields, body: request.body, through: proxy
      ) { response -> AttemptResult in
        let (status, fields) = (response.status, response.fields)
        guard let offset = fetch.contentOffset(status, fields) else {
          let body = try Self.readBody(from: response.connection)
          return .next(
            after: try fetch.handleResponse(status, fields, body: body, now: Machine.wallTime()))
        }
        let accepted = fetch.authorization
        authorization.withLock { $0 = accepted ?? $0 }
        if offset == 0 { try partialBlob?.reset() }
        while let part = try response.connection.readBodyChunk(), try store(part) {}
        return .done(fields["docker-content-digest"]?.utf8.flatMap { ContentDigest($0) })
      }
    } catch HTTPClientError.rejectedByProxy(let status) {
      let status = status.rawValue
      failure = (.rejectedByProxy(subject: subject, status: status), (502...504).contains(status))
    } catch let error as HTTPClientError {
      let stalled = ImageError.stalled(subject: subject, for: settings.stallTimeout)
      let connectionError = ImageError.connection(subject: subject, reason: error.description)
      failure = (error == .timedOut ? stalled : connectionError, error.isTemporary)
    } catch ImageError.rejected(_, let status, let detail) {
      // The response to a plain HTTP request may come from the proxy itself.
      throw ImageError.rejected(subject: subject, status: status, detail: detail)
    }
    return .next(
      after: try fetch.handleConnectionFailure(
        failure.error, isTemporary: failure.isTemporary, storedBytes: partialBlob?.sizeBytes ?? 0))
  }

  private static func readBody(from connection: BlockingHTTPConnection) throws(HTTPClientError)
    -> Bytes
  {
    var body = ByteBuffer()
    while body.count < bodyBytesMax, let part = try connection.readBodyChunk() { body.write(part) }
    return body.take()
  }
}

extension HTTPClientError {
  /// Whether the server accepted the connection and then closed it without a TLS error.
  fileprivate var isTemporary: Bool {
    switch self {
    case .truncated(.tls(let error)), .unreachable(.closed(_, .tls(let error))): error == .truncated
    case .unreachable(.closed(_, .connection(let errno))): errno == .connectionReset
    case .truncated: true
    case .unreachable, .unsupportedScheme, .invalidResponse, .bodyTooLarge, .timedOut,
      .invalidProxy, .rejectedByProxy:
      false
    }
  }
}

extension RegistryCredential {
  /// Identifies the credential in the catalog, which stores no passwords.
  var fingerprint: String { ContentDigest(of: Bytes(identity)).hex }
}
