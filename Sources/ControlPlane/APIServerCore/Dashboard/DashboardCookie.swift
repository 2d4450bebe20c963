import Base
public import HTTP

/// The cookie of a browser that has signed in to the dashboard. It holds half of the session
/// secret.
///
/// A browser sends a cookie to every port of a host, including a pod behind `port-forward`. So the
/// other half is sent in the `Keelson-Page-Key` header. The dashboard keeps it in its origin's
/// storage, and other sites cannot send the header because no response allows it (CORS).
public struct DashboardCookie: Sendable {
  /// `__Host-` keeps other hosts of the domain from setting the cookie (RFC 6265bis §4.1.3.2).
  private static let namePrefix = "__Host-keelson-page-"
  static let keyField: Bytes = "keelson-page-key"

  private let name: String
  private let fields: HeaderFields

  /// The cookie is named after the port, so that tunnels to two clusters keep their own sessions.
  public init(of request: APIRequest) {
    let port = request.authority.split(byte: ":").last.flatMap { UInt16($0) }
    name = Self.namePrefix + String(port ?? 443)
    fields = request.fields
  }

  /// The complete session secret, or nil if the request lacks either half.
  public var sessionSecret: String? {
    guard let pair = Self.cookiePairs(in: fields).first(where: { $0.hasPrefix(name + "=") }),
      let key = fields[Self.keyField]
    else { return nil }
    return Self.sessionSecret(cookie: String(pair.dropFirst(name.count + 1)), key: key.text)
  }

  public static func sessionSecret(cookie: String, key: String) -> String { cookie + ";" + key }

  /// A lifetime of 0 seconds removes the cookie.
  public func setCookieHeader(_ value: String, seconds: Int64) -> HeaderField {
    let attributes = "Path=/; Max-Age=\(seconds); Secure; HttpOnly; SameSite=Strict"
    return HeaderField("set-cookie", Bytes("\(name)=\(value); \(attributes)"))
  }

  /// Returns the request's other cookies as `name=value`. Only these may reach another server.
  static func otherCookies(in fields: HeaderFields) -> [Substring] {
    cookiePairs(in: fields).filter { !$0.hasPrefix(namePrefix) }
  }

  private static func cookiePairs(in fields: HeaderFields) -> [Substring] {
    fields.values(of: "cookie").flatMap { $0.text.split(byte: ";") }
      .map { $0.drop(while: \.isWhitespace) }
  }
}

extension APIRequest {
  /// Whether the request claims a dashboard session. A cookie alone does not.
  public var hasPageKey: Bool { fields[DashboardCookie.keyField] != nil }
}
