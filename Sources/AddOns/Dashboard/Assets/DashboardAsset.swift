public import Base
public import HTTP

/// A file of the dashboard. `EmbedPlugin` embeds the files in the directory `Web`.
public struct DashboardAsset: Sendable {
  public let contentType: Bytes
  public let content: Bytes

  private static let contentTypes: [Substring: Bytes] = [
    "html": "text/html; charset=utf-8", "css": "text/css; charset=utf-8",
    "js": "text/javascript; charset=utf-8", "svg": "image/svg+xml",
  ]

  /// The page loads nothing from other hosts and runs no inline code. Trusted Types without a
  /// policy make the browser reject every call that would parse a string as markup.
  private static let contentSecurityPolicy = [
    "default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self'",
    "connect-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
    "require-trusted-types-for 'script'", "trusted-types 'none'",
  ]

  /// The header fields of every response under `/page`.
  public static let securityFields: HeaderFields = [
    "content-security-policy": Bytes(contentSecurityPolicy.joined(separator: "; ")),
    "cross-origin-opener-policy": "same-origin", "cross-origin-resource-policy": "same-origin",
    "x-content-type-options": "nosniff", "referrer-policy": "no-referrer",
    "cache-control": "no-store",
  ]

  /// Finds the file of a request's path, such as `/page/main.js`.
  public init?(path: String) {
    let path = path == "/page/" ? "/page/index.html" : path
    guard let text = path.removingPrefix("/page/").flatMap({ embeddedFiles[$0] }),
      let suffix = path.split(byte: ".").last, let type = Self.contentTypes[suffix]
    else { return nil }
    contentType = type
    content = Bytes(text)
  }
}
