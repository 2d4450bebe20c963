public import Base
public import HTTP
import JSON

//   ┌─ redirect, 401 Basic, temporary failure, rejected Range
//   ▼     │
//  content ──401 Bearer──▶ token ──200──▶ content ──200, 206──▶ the body is stored

/// The sequence of requests that fetches one manifest or blob from one endpoint (OCI distribution
/// specification, "Pulling"). The caller sends each `nextRequest` and reports the result.
public struct RegistryFetch: Sendable {
  private var url: URL
  private let route: PullPlan.EndpointWithCredential
  private let resource: Resource
  private let isHead: Bool
  private let resourceURL: URL
  /// The URL that sent the last challenge, and the `Authorization` value that satisfies it.
  private var challengeURL: URL
  private var authorizationHeader: String?
  /// The token service, while a token is being requested.
  private var realm: URL?
  /// The body of the token request, if it uses an identity token.
  private var tokenForm: String?
  private var wasChallenged = false
  private var redirects = 0
  private var resumptions = 0
  private var retry: RetryPolicy
  private var usesRange: Bool
  /// The number of content bytes that the caller had at the last request.
  private var storedBytes: Int64 = 0

  public enum Resource: Equatable, Sendable, CustomStringConvertible {
    case manifest(ImageReference.TagOrDigest)
    case blob(ContentDigest)

    public var description: String {
      switch self {
      case .manifest(.tag(let tag)): "manifest for tag \(tag)"
      case .manifest(.digest(let digest)): "manifest \(digest)"
      case .blob(let digest): "blob \(digest.short)"
      }
    }
  }

  public struct Request: Sendable {
    public var method: Bytes
    public let url: URL
    public var fields: HeaderFields
    public var body = Bytes()
  }

  private static let redirectsMax = 10
  private static let resumptionsMax = 20

  public init(
    _ resource: Resource, on route: PullPlan.EndpointWithCredential, authorization: String?,
    isHead: Bool = false
  ) throws(ImageError) {
    guard ImageReference.isRepositoryPath(route.path) else {
      throw .invalidName(route.path, reason: "check the rewrite rules in registries.yaml")
    }
    let base = route.endpoint.url
    let root = base.path.split(byte: "/").joined(separator: "/")
    let (leaf, isBlob) =
      switch resource {
      case .manifest(let version): ("manifests/\(version)", false)
      case .blob(let digest): ("blobs/\(digest)", true)
      }
    // `ns` names the upstream registry, for a mirror that serves several.
    let query = route.endpoint.isMirror ? "?ns=" + PercentEncoding.encoded(route.name.registry) : ""
    let target = "/\(root.isEmpty ? "v2" : root)/\(route.path)/\(leaf)\(query)"
    guard let url = URL(web: target, relativeTo: base) else {
      preconditionFailure("a valid name gives a valid URL")
    }
    (self.url, resourceURL, challengeURL) = (url, url, url)
    self.route = route
    self.resource = resource
    self.isHead = isHead
    authorizationHeader = authorization
    usesRange = isBlob
    // A mirror that is down must not delay every pull from the next endpoint for long.
    retry = RetryPolicy(retriesMax: route.hasFallback && !isBlob ? 1 : 4)
  }

  /// The `Authorization` value that the endpoint has accepted. Later fetches can start with it.
  public var authorization: String? {
    challengeURL.hasSameOrigin(of: resourceURL) ? authorizationHeader : nil
  }

  /// Returns the next request. `storedBytes` is the amount of content that the caller already has.
  public mutating func nextRequest(storedBytes: Int64) -> Request {
    self.storedBytes = storedBytes
    var request = Request(
      method: "GET", url: url, fields: ["user-agent": Bytes("keelson/" + ProductVersion.text)])
    // Credentials are never sent to another scheme, host or port after a redirect.
    let isSameOrigin = url.hasSameOrigin(of: realm ?? challengeURL)
    if isSameOrigin, let value = realm == nil ? authorizationHeader : credential?.basic {
      request.fields.append("authorization", Bytes(value))
    }
    guard realm == nil else {
      if isSameOrigin, let tokenForm {
        (request.method, request.body) = ("POST", Bytes(tokenForm))
        request.fields.append("content-type", "application/x-www-form-urlencoded")
      }
      return request
    }
    if isHead { request.method = "HEAD" }
    if case .manifest = resource {
      request.fields.append("accept", Bytes(ImageManifest.acceptedTypes.joined(separator: ", ")))
    }
    if rangeStart > 0 { request.fields.append("range", Bytes("bytes=\(rangeStart)-")) }
    return request
  }

  /// Returns the offset in the content at which the response body starts. Returns nil if the body
  /// is not content; pass such a response to `handleResponse`.
  public func contentOffset(_ status: StatusCode, _ fields: HeaderFields) -> Int64? {
    guard realm == nil else { return nil }
    if status == .ok { return 0 }
    let isAsRequested = fields["content-range"]?.hasPrefix(Bytes("bytes \(rangeStart)-")) == true
    return status.rawValue == 206 && isAsRequested ? rangeStart : nil
  }

  /// Handles a response without content. Returns the delay before the next request, or throws.
  public mutating func handleResponse(
    _ status: StatusCode, _ fields: HeaderFields, body: Bytes, now: WallTime
  ) throws(ImageError) -> Duration {
    let document = JSONValue(lenient: body)
    switch status.rawValue {
    case 200:
      try storeToken(from: document)
      return .zero
    case 301, 302, 303, 307, 308:
      redirects += 1
      guard redirects <= Self.redirectsMax else { throw makeConnectionError("too many redirects") }
      try followRedirect(
        to: fields["location"]?.utf8 ?? "", allowsHTTP: realm == nil && hasKnownDigest)
      return .zero
    case 401 where !wasChallenged:
      if try prepareChallengeResponse(to: fields.values(of: "www-authenticate")) { return .zero }
    default: break
    }
    let retryAfter = RetryPolicy.retryAfter(fields, now: now)
    if RetryPolicy.isTemporary(status), let delay = retry.nextDelay(atLeast: retryAfter) {
      restart()
      return delay
    }
    // Servers reject a range with many different statuses, not only with 416.
    if realm == nil, rangeStart > 0, retryAfter == nil, ![401, 404, 429].contains(status.rawValue) {
      usesRange = false
      restart()
      return .zero
    }
    let message = ["details", "error_description"].compactMap { document[$0] }.first
    let detail = (document["errors"]?[0]?["message"] ?? message)?.string ?? status.reason
    throw .rejected(
      subject: subject, status: status.rawValue,
      detail: String(detail.prefix(200)) + (retryAfter.map { ", retry after \($0.goText)" } ?? ""))
  }

  /// Handles a failed connection, after which the caller has `storedBytes` of the content. Returns
  /// the delay before the next request, or throws `error`.
  public mutating func handleConnectionFailure(
    _ error: ImageError, isTemporary: Bool, storedBytes: Int64
  ) throws(ImageError) -> Duration {
    restart()
    if usesRange, storedBytes > self.storedBytes, resumptions < Self.resumptionsMax {
      resumptions += 1
      retry.reset()
      return .zero
    }
    guard isTemporary, let delay = retry.nextDelay() else { throw error }
    return delay
  }

  /// Names the current request in messages. It omits the query, which may contain a signature.
  public var subject: String {
    if realm != nil { return "requesting an access token from \(url.authority)" }
    return resource.description + (url.hasSameOrigin(of: resourceURL) ? "" : " at \(url.authority)")
  }

  /// Whether a GET may succeed after a HEAD has failed with this error. Some registries do not
  /// implement HEAD.
  public static func shouldRetryWithGet(after error: ImageError) -> Bool {
    guard case .rejected(_, let status, _) = error else { return false }
    return status != 401 && !RetryPolicy.isTemporary(StatusCode(rawValue: status))
  }

  private var rangeStart: Int64 { usesRange ? storedBytes : 0 }

  /// Whether the content is verified against a digest, which detects changes in transit.
  private var hasKnownDigest: Bool { if case .manifest(.tag) = resource { false } else { !isHead } }

  /// The endpoint's credential. The target of a redirect never gets it, even after a challenge.
  private var credential: RegistryCredential? {
    challengeURL.hasSameOrigin(of: resourceURL) ? route.credential : nil
  }

  /// Starts again at the endpoint, because the token and a signed redirect may have expired.
  private mutating func restart() {
    (url, realm, wasChallenged, redirects) = (resourceURL, nil, false, 0)
  }

  private mutating func followRedirect(to location: String, allowsHTTP: Bool = false)
    throws(ImageError)
  {
    guard !location.isEmpty, let next = URL(web: location, relativeTo: url) else {
      throw makeConnectionError("the server redirected to an invalid URL")
    }
    guard next.scheme == "https" || url.scheme == "http" || allowsHTTP else {
      throw makeConnectionError(
        "refusing to follow a redirect from HTTPS to http://\(next.authority), "
          + "which is not encrypted")
    }
    url = next
  }

  /// Prepares the request that satisfies a challenge. Returns false if there is none.
  private mutating func prepareChallengeResponse(to fields: [Bytes]) throws(ImageError) -> Bool {
    (wasChallenged, challengeURL, authorizationHeader) = (true, url, nil)
    let challenges = fields.flatMap { AuthenticationChallenge.parseAll(in: $0.name) }
    if let bearer = challenges.first(where: { $0.scheme == "bearer" }) {
      if case .bearerToken(let token)? = credential {
        authorizationHeader = "Bearer " + token
      } else {
        try prepareTokenRequest(bearer)
      }
      return true
    }
    authorizationHeader = credential?.basic
    return authorizationHeader != nil && challenges.contains { $0.scheme == "basic" }
  }

  private mutating func prepareTokenRequest(_ challenge: AuthenticationChallenge) throws(ImageError)
  {
    guard let realmURL = challenge.parameters["realm"] else {
      throw makeConnectionError(
        "the server requires a token but did not specify the token service URL (realm)")
    }
    let scopes = challenge.parameters["scope"] ?? "repository:\(route.path):pull"
    let service = challenge.parameters["service"].map { [("service", $0)] } ?? []
    func formEncoded(_ pairs: [(String, String)]) -> String {
      pairs.map { $0.0 + "=" + PercentEncoding.encoded($0.1) }.joined(separator: "&")
    }
    if case .identityToken(let token)? = credential {
      // OAuth 2.0 refresh token grant (RFC 6749 §6).
      let grant = [("grant_type", "refresh_token"), ("refresh_token", token)]
      tokenForm = formEncoded(grant + [("client_id", "keelson"), ("scope", scopes)] + service)
      try followRedirect(to: realmURL)
    } else {
      tokenForm = nil
      let query = formEncoded(scopes.split(byte: " ").map { ("scope", String($0)) } + service)
      try followRedirect(to: realmURL + (realmURL.contains("?") ? "&" : "?") + query)
    }
    realm = url
  }

  private mutating func storeToken(from response: JSONValue) throws(ImageError) {
    let tokens = ["token", "access_token"].compactMap { response[$0]?.string }
    guard let token = tokens.first(where: { !$0.isEmpty }), RegistryCredential.isValidToken(token)
    else { throw makeConnectionError("the response does not contain a token") }
    (authorizationHeader, realm, url) = ("Bearer " + token, nil, challengeURL)
  }

  private func makeConnectionError(_ reason: String) -> ImageError {
    .connection(subject: subject, reason: reason)
  }
}

extension URL {
  fileprivate func hasSameOrigin(of other: URL) -> Bool {
    scheme == other.scheme && host == other.host && effectivePort == other.effectivePort
  }
}
