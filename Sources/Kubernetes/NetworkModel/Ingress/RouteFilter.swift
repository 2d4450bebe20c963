import Base
public import JSON
import Objects

/// A transformation or check of a request, which the function of the same name in haproxy's Lua
/// script implements. If a node does not have that function, the request fails.
///
/// Some parameters are templates: text that may contain `NginxVariables`.
public struct RouteFilter: Hashable, Sendable {
  public let json: JSONValue

  private static let restrictingNames: Set = [
    "address_rules", "basic_auth", "client_certificate", "clients", "external_auth", "rate_limit",
    "respond", "satisfy_any",
  ]
  private static let version1Names: Set = [
    "affinity", "basic_auth", "body_limit", "clients", "cors", "external_auth", "redirect",
    "request_header", "response_header", "timeout",
  ]

  init(_ json: JSONValue) { self.json = json }

  init(_ name: String, _ settings: JSONValue) { json = [.string(name), settings] }

  public var name: String { json[0]?.string ?? "" }

  /// The filters that this one runs.
  private var nested: [RouteFilter] { (json[1]?["filters"]?.array ?? []).map(RouteFilter.init) }

  /// Returns whether this filter, or one that it runs, has the name.
  public func uses(_ name: String) -> Bool {
    self.name == name || nested.contains { $0.uses(name) }
  }

  /// Whether the filter can keep a request from the backend. Snippets also do that with redirects.
  public var restrictsAccess: Bool {
    Self.restrictingNames.contains(name) || nested.contains(where: \.restrictsAccess)
      || name == "regex_rewrite" && json[1]?["status"]?.int64 != nil
  }

  /// Whether the filter restricts access, or may set a variable on which a restriction depends.
  public var affectsAccess: Bool { restrictsAccess || uses("set") }

  /// Whether the filter responds to every request, so that the route needs no backend.
  public var alwaysResponds: Bool {
    name == "acme_challenge" || name == "respond"
      || name == "redirect" && json[1]?["path"]?.string == nil
  }

  /// Whether a policy with this filter is stored with the `version_2` marker.
  public var requiresVersion2: Bool {
    !Self.version1Names.contains(name) || json[1]?["request_headers"] != nil
  }

  // MARK: - Responses

  /// Redirects requests to `location`, which is a template. If `path` is set, only requests for
  /// that path are redirected. `dropsSlash` removes a trailing slash from the location.
  public static func redirect(
    to location: String, status: Int64, path: String? = nil, dropsSlash: Bool = false
  ) -> Self {
    var settings = JSONObject()
    (settings["location"], settings["status"]) = (.string(location), .number(status))
    settings["path"] = JSONValue.optional(path)
    if dropsSlash { settings["drops_slash"] = true }
    return Self("redirect", .object(settings))
  }

  /// Redirects plain HTTP as ingress-nginx does: always, or only if the host has TLS. The location
  /// has no trailing slash, unless `keepsSlash` is set.
  public static func httpsRedirect(always: Bool, keepsSlash: Bool) -> Self {
    Self("https_redirect", ["always": .bool(always), "keeps_slash": .bool(keepsSlash)])
  }

  /// Replaces responses that have these statuses with the 404 of ingress-nginx's default backend.
  public static func customErrors(_ statuses: [Int64]) -> Self {
    Self("custom_errors", .array(statuses.map { .number($0) }))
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
  public static func sessionAffinity(
    cookie: String, path: String?, attributes: String, expiresSeconds: Int64? = nil
  ) -> Self {
    var settings = JSONObject()
    (settings["cookie"], settings["path"]) = (.string(cookie), JSONValue.optional(path))
    settings["attributes"] = .string(attributes)
    if let expiresSeconds { settings["expires"] = .number(expiresSeconds) }
    return Self("affinity", .object(settings))
  }

  /// Sends the requests for which a template has the same value to the same endpoint.
  public static func hashKey(_ template: String) -> Self { Self("hash_key", .string(template)) }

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

extension JSONValue {
  static func optional(_ text: String?) -> JSONValue { text.map(JSONValue.string) ?? .null }

  static func optional(_ number: Int64?) -> JSONValue {
    number.map { JSONValue.number($0) } ?? .null
  }
}
