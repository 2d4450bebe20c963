import Base
public import HTTP
import JSON
public import NetworkModel
public import Objects

/// The ingress-nginx annotations that Keelson implements.
public struct NginxAnnotations {
  /// The filters, in the order in which they run.
  public private(set) var filters: [RouteFilter] = []
  public private(set) var upstream = IngressPolicy.UpstreamSettings()
  public private(set) var passwords: (secret: ObjectKey, isMap: Bool)?
  /// The scheme, host and port of the authentication service.
  public private(set) var authServer: URL?
  public private(set) var backendTLS: (secret: ObjectKey, verifies: Bool)?
  public private(set) var backendScheme: IngressRoute.Scheme?
  public private(set) var serverName: String?
  public private(set) var rewriteTarget: String?
  public private(set) var usesPatterns = false
  public private(set) var redirectsWWW = false
  /// Whether this is a canary Ingress. In ingress-nginx, a canary inherits the access restrictions
  /// of the main Ingress.
  public private(set) var isCanary = false
  public private(set) var logsAccess: Bool?
  /// The errors in security settings. An Ingress that has any is not served.
  private(set) var securityErrors: [String] = []
  private var reader: AnnotationReader

  /// The errors in other annotations, which are then ignored.
  public var errors: [String] { reader.errors }
  var handled: Set<String> { reader.handled }

  init(of ingress: JSONObject) {
    let meta = ObjectMeta(of: ingress)
    reader = AnnotationReader(annotations: meta.annotations)
    let clients = readSourceRangeFilters()
    let logins = [
      readBasicAuth(in: meta.namespace), readExternalAuth(NetworkingV1.Ingress(ingress).spec),
    ]
    readBackendTLS(in: meta.namespace)
    isCanary = reader.readBool("canary") == true
    securityErrors = exchange(&reader.errors, with: [])
    // A browser sends no credentials with a preflight request, so CORS precedes authentication.
    filters = clients + ([readCORS(), readBodyLimit()] + logins).compactMap(\.self)
    readRedirects()
    readForwarding()
    readAffinity()
    logsAccess = reader.readBool("enable-access-log")
  }

  // MARK: - Security

  private mutating func readSourceRangeFilters() -> [RouteFilter] {
    ["denylist", "allowlist", "whitelist"].compactMap { name in
      let ranges = reader.readList("\(name)-source-range", of: "IP addresses or CIDRs") {
        IPRange($0) ?? IPAddress($0).map(IPRange.init(only:))
      }
      return ranges.map { .restrictClients($0, areAllowed: name != "denylist") }
    }
  }

  private mutating func readBasicAuth(in namespace: String) -> RouteFilter? {
    let type = reader.readChoice("auth-type", ["basic"])
    let secret = reader.readSecretReference("auth-secret", in: namespace)
    let format = reader.readChoice("auth-secret-type", ["auth-file", "auth-map"])
    let realm = reader.readText("auth-realm")
    if (type == nil) != (secret == nil) {
      reader.errors.append(
        "\(AnnotationReader.prefix)auth-type and auth-secret must be set together")
    }
    passwords = secret.map { ($0, format == "auth-map") }
    return type.map { _ in .basicAuth(realm: realm ?? "Authentication required") }
  }

  private mutating func readExternalAuth(_ spec: NetworkingV1.IngressSpec) -> RouteFilter? {
    guard let url = reader.readURLTemplate("auth-url") else { return nil }
    // With a wildcard host, `$host` in the URL would let the client choose the server that
    // authenticates it.
    let hasFixedHosts =
      spec.defaultBackend == nil
      && !spec.rules.map(\.host).contains(where: HostPatternSet.isPattern)
    authServer = reader.readValue(
      "auth-url",
      "an http:// or https:// URL; its host can be $host only if every rule has an exact host"
    ) {
      guard $0.hasPrefix("http://") || $0.hasPrefix("https://"), !$0.contains("#"),
        let parsed = try? URL($0),
        parsed.host == "$host" ? hasFixedHosts : IngressRoute.isValidHost(parsed.host)
      else { return nil }
      return parsed
    }
    let parameter =
      reader.readText("auth-signin-redirect-param", "a parameter name") {
        PercentEncoding.encoded($0) == $0
      } ?? "rd"
    var signIn = reader.readURLTemplate("auth-signin")
    if let page = signIn, !page.contains(bytes: "?\(parameter)="),
      !page.contains(bytes: "&\(parameter)=")
    {
      signIn =
        "\(page)\(page.contains("?") ? "&" : "?")\(parameter)=$scheme://$http_host$escaped_request_uri"
    }
    let headers = reader.readList("auth-response-headers", of: "header names") {
      RouteFilter.isEditable(header: $0) ? $0.lowercased() : nil
    }
    let method = reader.readChoice("auth-method", ["GET", "HEAD", "POST"]) ?? "GET"
    return .externalAuth(url: url, method: method, signIn: signIn, copying: headers ?? [])
  }

  private mutating func readBackendTLS(in namespace: String) {
    let schemes: [String: IngressRoute.Scheme] = [
      "HTTP": .http, "AUTO_HTTP": .http, "HTTPS": .https, "GRPC": .h2c, "GRPCS": .h2,
    ]
    backendScheme = reader.readChoice("backend-protocol", schemes.keys.sorted()).flatMap {
      schemes[$0]
    }
    let verifies = reader.readBool("proxy-ssl-verify") == true
    backendTLS = reader.readSecretReference("proxy-ssl-secret", in: namespace).map {
      ($0, verifies)
    }
    serverName = reader.readText("proxy-ssl-name", "a host name", where: IngressRoute.isValidHost)
    // This annotation is accepted but has no effect, because the server name (SNI) is always sent.
    _ = reader.readBool("proxy-ssl-server-name")
    if verifies, backendTLS == nil || ![.https, .h2].contains(backendScheme) {
      reader.errors.append(
        "\(AnnotationReader.prefix)proxy-ssl-verify requires proxy-ssl-secret, and backend-protocol HTTPS or GRPCS"
      )
    }
  }

  // MARK: - Other filters

  private mutating func readCORS() -> RouteFilter? {
    guard reader.readBool("enable-cors") == true else { return nil }
    let errorCount = reader.errors.count
    func readTokenList(_ name: String) -> String? {
      reader.readList(name, of: "names") { RouteFilter.isHTTPToken($0) ? $0 : nil }?.joined(
        separator: ", ")
    }
    let origins = reader.readList("cors-allow-origin", of: "origins such as https://example.com") {
      $0 == "*" || (try? URL($0))?.target == "/" ? ($0.removingSuffix("/") ?? $0).lowercased() : nil
    }
    let defaultHeaders =
      "DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,"
      + "Content-Type,Range,Authorization"
    let headers: [(String, String?)] = [
      (
        "allow-methods",
        readTokenList("cors-allow-methods") ?? "GET, PUT, POST, DELETE, PATCH, OPTIONS"
      ), ("allow-headers", readTokenList("cors-allow-headers") ?? defaultHeaders),
      ("expose-headers", readTokenList("cors-expose-headers")),
      ("allow-credentials", reader.readBool("cors-allow-credentials") == false ? nil : "true"),
      (
        "max-age", String(reader.readInteger("cors-max-age", in: 0...Int64(Int32.max)) ?? 1_728_000)
      ),
    ]
    // Do not fall back to the defaults, which could allow more than the invalid value was meant to.
    guard reader.errors.count == errorCount else { return nil }
    return .cors(
      origins: origins ?? ["*"],
      headers: headers.compactMap { name, value in value.map { ("access-control-\(name)", $0) } })
  }

  private mutating func readBodyLimit() -> RouteFilter? {
    let bytes = reader.readValue("proxy-body-size", "a size such as 8m") { text -> Int64? in
      guard let shift = ["k": 10, "m": 20, "g": 30][text.suffix(1).lowercased()] else {
        return Int64(text).flatMap { $0 >= 0 ? $0 : nil }
      }
      return UInt32(text.dropLast()).map { Int64($0) << shift }
    }
    guard let bytes, bytes > 0 else { return nil }
    upstream.limitsBody = true
    return .bodyLimit(bytes: bytes)
  }

  private mutating func readRedirects() {
    for (name, status) in [("temporal-redirect", Int64(302)), ("permanent-redirect", 301)] {
      guard let location = reader.readURLTemplate(name) else { continue }
      filters.append(
        .redirect(to: location, status: reader.readInteger("\(name)-code", in: 300...308) ?? status)
      )
    }
    let root = reader.readText("app-root", "a path") {
      $0.hasPrefix(bytes: "/") && !$0.contains(byte: "$")
    }
    if let root, root != "/" {
      filters.append(.redirect(to: "$scheme://$http_host" + root, status: 302, path: "/"))
    }
    redirectsWWW = reader.readBool("from-to-www-redirect") == true
  }

  private mutating func readForwarding() {
    rewriteTarget = reader.readURLTemplate("rewrite-target")
    usesPatterns = reader.readBool("use-regex") == true
    let host = reader.readText("upstream-vhost", "a host name") {
      !$0.contains(byte: "$") && (try? URL("http://" + $0))?.path == ""
    }
    if let host { filters.append(.editHeader(.set, "host", host)) }
    if let prefix = reader.readText(
      "x-forwarded-prefix", "a path", where: { !$0.contains(byte: "$") })
    {
      filters.append(.editHeader(.set, "x-forwarded-prefix", prefix))
    }
    upstream.connectSeconds = reader.readSeconds("proxy-connect-timeout").map {
      UInt16(min($0, 75))
    }
    // haproxy has one timeout for both directions.
    let timeouts = ["read", "send"].compactMap { reader.readSeconds("proxy-\($0)-timeout") }
    if let seconds = timeouts.max() { filters.append(.timeout(milliseconds: seconds * 1000)) }
  }

  private mutating func readAffinity() {
    guard reader.readChoice("affinity", ["cookie"]) != nil else { return }
    func readCookieAttribute(_ name: String) -> String? {
      reader.readText("session-cookie-\(name)", "text without a semicolon") {
        !$0.contains(byte: ";")
      }
    }
    _ = reader.readChoice("affinity-mode", ["persistent"])
    let ages = ["max-age", "expires"].compactMap { reader.readSeconds("session-cookie-\($0)") }
    let attributes = [
      ages.first.map { "; Max-Age=\($0)" }, readCookieAttribute("domain").map { "; Domain=\($0)" },
      reader.readChoice("session-cookie-samesite", ["None", "Lax", "Strict"]).map {
        "; SameSite=\($0)"
      }, reader.readBool("session-cookie-secure") == true ? "; Secure" : nil,
    ]
    let name = reader.readText(
      "session-cookie-name", "a cookie name", where: RouteFilter.isHTTPToken)
    upstream.isSticky = true
    filters.append(
      .sessionAffinity(
        cookie: name ?? "INGRESSCOOKIE", path: readCookieAttribute("path"),
        attributes: attributes.compactMap(\.self).joined()))
  }
}
