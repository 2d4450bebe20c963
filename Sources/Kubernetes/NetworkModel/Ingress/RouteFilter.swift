public import Base
public import JSON
import Objects

/// A transformation or check of a request, which the function of the same name in haproxy's Lua
/// script implements. If a node does not have that function, the request fails.
///
/// Some parameters are templates: text that may contain the nginx variables in `variables`.
public struct RouteFilter: Hashable, Sendable {
  public let json: JSONValue

  public static let variables = [
    "scheme", "host", "http_host", "best_http_host", "uri", "is_args", "args", "request_uri",
    "escaped_request_uri", "request_method",
  ]

  init(_ json: JSONValue) { self.json = json }

  private init(_ name: String, _ settings: JSONValue) { json = [.string(name), settings] }

  public var name: String { json[0]?.string ?? "" }

  public var restrictsAccess: Bool { ["clients", "basic_auth", "external_auth"].contains(name) }

  /// Whether the filter responds to every request, so that the route needs no backend.
  public var alwaysResponds: Bool {
    name == "acme_challenge" || name == "redirect" && json[1]?["path"]?.string == nil
  }

  // MARK: - Access

  /// Responds with 403 to the clients outside of the ranges, or to those inside them.
  public static func restrictClients(_ ranges: [IPRange], areAllowed: Bool) -> Self {
    Self("clients", ["ranges": .strings(ranges.map(\.description)), "allowed": .bool(areAllowed)])
  }

  /// Requires the password of one of `IngressPolicy.users`.
  public static func basicAuth(realm: String) -> Self { Self("basic_auth", .string(realm)) }

  /// Sends the request's headers to `IngressPolicy.authBackend`, or else to the URL's host.
  /// `url` and `signIn` are templates.
  public static func externalAuth(
    url: String, method: String, signIn: String?, copying headers: [String]
  ) -> Self {
    Self(
      "external_auth",
      [
        "url": .string(url), "method": .string(method), "headers": .strings(headers),
        "sign_in": signIn.map(JSONValue.string) ?? .null,
      ])
  }

  public static func bodyLimit(bytes: Int64) -> Self {
    Self("body_limit", .number(bytes))
  }

  // MARK: - Responses

  /// Redirects requests to `location`, which is a template. If `path` is set, only requests for
  /// that path are redirected.
  public static func redirect(to location: String, status: Int64, path: String? = nil) -> Self {
    Self(
      "redirect",
      [
        "location": .string(location), "status": .number(status),
        "path": path.map(JSONValue.string) ?? .null,
      ])
  }

  static func acmeChallenge(thumbprint: String) -> Self {
    Self("acme_challenge", .string(thumbprint))
  }

  /// Sets these response headers for the listed origins, and responds to preflight requests.
  public static func cors(origins: [String], headers: [(name: String, value: String)]) -> Self {
    Self(
      "cors",
      ["origins": .strings(origins), "headers": .array(headers.map { .strings([$0, $1]) })])
  }

  // MARK: - Forwarding

  public enum PathEdit: String, Sendable {
    /// The text is a template, in which `$1` to `$9` are the groups of the route's pattern.
    case template
    case full
    /// The text replaces the route's prefix.
    case prefix
  }

  public static func rewritePath(_ edit: PathEdit, _ text: String) -> Self {
    Self("rewrite", [edit.rawValue: .string(text)])
  }

  public enum HeaderEdit: String, Sendable { case set, add, remove }

  public static func editHeader(
    _ edit: HeaderEdit, _ name: String, _ value: String = "", ofResponse: Bool = false
  ) -> Self {
    Self(
      ofResponse ? "response_header" : "request_header",
      .strings([edit.rawValue, name.lowercased(), value]))
  }

  /// Keeps a client on one endpoint. Without a path, the cookie has that of the route.
  public static func sessionAffinity(cookie: String, path: String?, attributes: String) -> Self {
    Self(
      "affinity",
      [
        "cookie": .string(cookie), "path": path.map(JSONValue.string) ?? .null,
        "attributes": .string(attributes),
      ])
  }

  /// Limits the time for which an endpoint may be inactive. haproxy's maximum is 24 days.
  public static func timeout(milliseconds: Int64) -> Self {
    Self("timeout", .number(min(milliseconds, 2_000_000_000)))
  }

  /// Sets the name that is sent to a TLS backend, and that its certificate must have.
  public static func tlsServerName(_ name: String) -> Self { Self("server_name", .string(name)) }

  // MARK: - Validation

  /// Returns whether a text is a token of RFC 9110, such as a header name.
  public static func isHTTPToken(_ text: String) -> Bool {
    !text.isEmpty && text.utf8.count <= 256
      && text.utf8.allSatisfy {
        (0x21...0x7E).contains($0) && !"\"(),/:;<=>?@[\\]{}".utf8.contains($0)
      }
  }

  /// Returns whether a filter may change a header. Those that frame a message are excluded.
  public static func isEditable(header name: String) -> Bool {
    isHTTPToken(name)
      && !["content-length", "transfer-encoding", "connection", "upgrade"].contains(
        name.lowercased())
  }

  public static func isHeaderValue(_ text: String) -> Bool {
    text.utf8.count <= 4096 && text.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
  }

}
