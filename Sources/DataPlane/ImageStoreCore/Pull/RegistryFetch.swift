public import Base
public import HTTP
import JSON

//   ┌─ redirect, 401 Basic, connection cut after progress
//   ▼     │
//  content ──401 Bearer──▶ token ──200──▶ content ──200, 206──▶ the body is kept

/// The requests that get one manifest or blob from one endpoint (OCI distribution specification,
/// "Pulling"). Its user sends `url` with `fields`, and tells it what came of that.
public struct RegistryFetch: Sendable {
  public private(set) var url: URL
  private let route: PullPlan.Route
  private let resource: Resource
  private let home: URL
  /// The URL that was last answered with a challenge, and what meets that challenge.
  private var challenger: URL
  private var proof: String?
  /// It is set while a token is being asked for.
  private var realm: URL?
  private var wasChallenged = false
  private var redirects = 0
  private var resumptions = 0
  private var requestedOffset: Int64 = 0

  public enum Resource: Equatable, Sendable, CustomStringConvertible {
    case manifest(ImageReference.Version)
    case blob(ContentDigest)

    public var description: String {
      switch self {
      case .manifest(let version): "manifest \(version)"
      case .blob(let digest): "blob \(digest.short)"
      }
    }
  }

  private static let redirectsMax = 10
  private static let resumptionsMax = 20

  public init(_ resource: Resource, on route: PullPlan.Route, authorization: String?) {
    let base = route.endpoint.url
    let root = base.path.split(byte: "/").joined(separator: "/")
    let leaf =
      switch resource {
      case .manifest(let version): "manifests/\(version)"
      case .blob(let digest): "blobs/\(digest)"
      }
    // A mirror of several registries learns from `ns` which one is meant.
    let query = route.endpoint.isMirror ? "?ns=" + PercentEncoding.encoded(route.name.registry) : ""
    let target = "/\(root.isEmpty ? "v2" : root)/\(route.name.path)/\(leaf)\(query)"
    guard let url = URL(web: target, relativeTo: base) else {
      preconditionFailure("a valid name gives a valid URL")
    }
    (self.url, home, challenger) = (url, url, url)
    self.route = route
    self.resource = resource
    proof = authorization
  }

  /// The endpoint's challenge was met with this, and later fetches may begin with it.
  public var authorization: String? { challenger.hasOrigin(of: home) ? proof : nil }

  /// The fields of the next request, which asks for the content from `offset` on.
  public mutating func fields(from offset: Int64) -> HeaderFields {
    requestedOffset = offset
    var fields: HeaderFields = ["user-agent": Bytes("keelson/" + ProductVersion.text)]
    // Neither password nor token follows a redirect to another server.
    if let proof = realm == nil ? proof : password, url.hasOrigin(of: realm ?? challenger) {
      fields.append("authorization", Bytes(proof))
    }
    guard realm == nil else { return fields }
    if case .manifest = resource {
      fields.append("accept", Bytes(ImageManifest.acceptedTypes.joined(separator: ", ")))
    }
    if offset > 0 { fields.append("range", Bytes("bytes=\(offset)-")) }
    return fields
  }

  /// The place in the content at which an answer's body belongs. Nil means that the body is not
  /// content, and goes to `answered`.
  public func contentOffset(_ status: StatusCode, _ fields: HeaderFields) -> Int64? {
    guard realm == nil else { return nil }
    if status == .ok { return 0 }
    let isAsAsked = fields["content-range"]?.hasPrefix(Bytes("bytes \(requestedOffset)-")) == true
    return status.rawValue == 206 && isAsAsked ? requestedOffset : nil
  }

  /// Prepares the next request after an answer without content, or throws.
  public mutating func answered(
    _ status: StatusCode, _ fields: HeaderFields, body: Bytes
  ) throws(ImageError) {
    let document = JSONValue(lenient: body)
    switch status.rawValue {
    case 200: return try takeToken(from: document)
    case 301, 302, 303, 307, 308:
      redirects += 1
      guard redirects <= Self.redirectsMax else { throw failure("too many redirects") }
      return try go(to: fields["location"]?.utf8 ?? "")
    case 401 where !wasChallenged:
      (wasChallenged, challenger) = (true, url)
      let challenges = fields.values(of: "www-authenticate").flatMap { Challenge.all(in: $0.name) }
      if let bearer = challenges.first(where: { $0.scheme == "bearer" }) {
        return try askForToken(bearer)
      }
      proof = password
      if proof != nil, challenges.contains(where: { $0.scheme == "basic" }) { return }
    default: break
    }
    let detail = (document["errors"]?[0]?["message"] ?? document["details"])?.string
    throw .refused(
      subject: subject, status: status.rawValue,
      detail: String((detail ?? status.reason).prefix(200)))
  }

  /// Prepares to go on after the connection broke with the content known up to `offset`. Throws
  /// `error` where the request has brought nothing new.
  public mutating func broke(_ error: ImageError, at offset: Int64) throws(ImageError) {
    resumptions += 1
    guard case .blob = resource, offset > requestedOffset, resumptions <= Self.resumptionsMax
    else { throw error }
    // The token and a signed redirect may both have expired meanwhile.
    (url, wasChallenged, redirects) = (home, false, 0)
  }

  /// Names the current request in messages, without a query, which may hold a signature.
  public var subject: String {
    if realm != nil { return "requesting an access token from \(url.authority)" }
    return resource.description + (url.hasOrigin(of: home) ? "" : " at \(url.authority)")
  }

  /// A server that the endpoint has redirected to gets no password, even if it asks for one.
  private var password: String? { challenger.hasOrigin(of: home) ? route.credential?.basic : nil }

  private mutating func go(to location: String) throws(ImageError) {
    guard !location.isEmpty, let next = URL(web: location, relativeTo: url) else {
      throw failure("the server redirected to an invalid URL")
    }
    guard next.scheme == "https" || url.scheme == "http" else {
      throw failure(
        "refusing to follow a redirect from HTTPS to http://\(next.authority), "
          + "which is not encrypted")
    }
    url = next
  }

  private mutating func askForToken(_ challenge: Challenge) throws(ImageError) {
    guard let place = challenge.parameters["realm"] else {
      throw failure("the server requires a token but did not specify the token service URL (realm)")
    }
    let scopes = challenge.parameters["scope"] ?? "repository:\(route.name.path):pull"
    var query = scopes.split(byte: " ").map { "scope=" + PercentEncoding.encoded(String($0)) }
    if let service = challenge.parameters["service"] {
      query += ["service=" + PercentEncoding.encoded(service)]
    }
    try go(to: place + (place.contains("?") ? "&" : "?") + query.joined(separator: "&"))
    realm = url
  }

  private mutating func takeToken(from answer: JSONValue) throws(ImageError) {
    let tokens = ["token", "access_token"].compactMap { answer[$0]?.string }
    guard let token = tokens.first(where: { !$0.isEmpty }),
      token.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
    else { throw failure("the response does not contain a token") }
    (proof, realm, url) = ("Bearer " + token, nil, challenger)
  }

  private func failure(_ reason: String) -> ImageError {
    .connection(subject: subject, reason: reason)
  }
}

extension URL {
  fileprivate func hasOrigin(of other: URL) -> Bool {
    scheme == other.scheme && host == other.host && effectivePort == other.effectivePort
  }
}
