public import Base

/// A request to a server outside the cluster, such as a registry, a CA or an alert receiver.
public struct ExternalRequest: Hashable, Sendable {
  public let method: Bytes
  public private(set) var url: URL
  public let body: Bytes
  private var customFields: HeaderFields
  private var redirectCount = 0

  public enum RedirectError: Error, Hashable, Sendable, CustomStringConvertible {
    case tooMany
    case invalidLocation
    case unencrypted(authority: String)

    public var description: String {
      switch self {
      case .tooMany: "too many redirects"
      case .invalidLocation: "the redirect has no valid Location header"
      case .unencrypted(let authority):
        "it redirects to http://\(authority), which is not encrypted"
      }
    }
  }

  public static let userAgent = Bytes("keelson/" + ProductVersion.text)
  private static let redirectsMax = 10

  public init(
    _ method: Bytes = "GET", _ url: URL, fields: HeaderFields = [:], body: Bytes = Bytes()
  ) {
    (self.method, self.url, customFields, self.body) = (method, url, fields, body)
  }

  /// All header fields. Some servers build URLs from `Host`, and some require `User-Agent`.
  public var fields: HeaderFields {
    var all: HeaderFields = ["host": Bytes(url.authority)]
    if customFields["user-agent"] == nil { all.append("user-agent", Self.userAgent) }
    for field in customFields { all.append(field) }
    return all
  }

  /// Returns the request that follows a redirect, or nil for any other response (RFC 9110 §15.4).
  ///
  /// Only 307 and 308 keep the method. The others are followed only for GET, because the success of
  /// a GET would be mistaken for that of the original request.
  public func redirected(by status: StatusCode, fields: HeaderFields) throws(RedirectError)
    -> ExternalRequest?
  {
    let statuses = method == "GET" ? [301, 302, 303, 307, 308] : [307, 308]
    guard statuses.contains(Int(status.rawValue)) else { return nil }
    guard redirectCount < Self.redirectsMax else { throw .tooMany }
    guard let location = fields["location"]?.utf8, !location.isEmpty,
      let target = try? url.resolvingLocation(location), target.effectivePort != nil,
      ["http", "https"].contains(target.scheme)
    else { throw .invalidLocation }
    guard target.scheme == "https" || url.scheme == "http" else {
      throw .unencrypted(authority: target.authority)
    }
    var next = self
    (next.url, next.redirectCount) = (target, redirectCount + 1)
    let isUpgrade = url.port == nil && target.port == nil
    if target.host != url.host || target.effectivePort != url.effectivePort && !isUpgrade {
      next.customFields = HeaderFields(customFields.filter { $0.name != "authorization" })
    }
    return next
  }
}
