import Base
import HTTP
import NetworkModel
import Objects

/// The annotations that restrict access. An Ingress is not served if one of them is invalid.
extension NginxAnnotations {
  struct AccessFilters {
    var limits: [RouteFilter] = []
    var clients: [RouteFilter] = []
    var logins: [RouteFilter] = []
  }

  mutating func readAccess(_ snippets: Snippets, configMaps: ConfigMapLookup) -> AccessFilters {
    let denied = reader.readRanges("denylist-source-range")
    let allowed = [
      reader.readRanges("allowlist-source-range"), reader.readRanges("whitelist-source-range"),
    ].compactMap(\.self)
    var access = AccessFilters()
    access.logins = [readBasicAuth(), readExternalAuth(snippets, configMaps)].compactMap(\.self)
    access.limits = readRateLimit()
    guard reader.readChoice("satisfy", ["all", "any"]) == "any", !access.logins.isEmpty else {
      if let denied { access.clients.append(.restrictClients(denied, areAllowed: false)) }
      access.clients += allowed.map { .restrictClients($0, areAllowed: true) }
      access.clients += snippets.location.addressFilters
      return access
    }
    var rules: [RouteFilter.AddressRule] = denied.map { [.init($0, isAllowed: false)] } ?? []
    rules += allowed.first.map { [.init($0, isAllowed: true)] } ?? snippets.location.addressRules
    access.logins = [.satisfyAny(rules: rules, logins: access.logins)]
    return access
  }

  private mutating func readRateLimit() -> [RouteFilter] {
    func readLimit(_ name: String) -> Int64? {
      reader.readInteger(name, in: 0...1_000_000).flatMap { $0 > 0 ? $0 : nil }
    }
    let (perSecond, perMinute) = (readLimit("limit-rps"), readLimit("limit-rpm"))
    let connections = readLimit("limit-connections")
    guard perSecond != nil || perMinute != nil || connections != nil else { return [] }
    let burst = reader.readInteger("limit-burst-multiplier", in: 0...1_000_000) ?? 5
    let exempt = reader.readRanges("limit-allowlist") ?? reader.readRanges("limit-whitelist")
    return [
      .rateLimit(
        perSecond: perSecond, perMinute: perMinute, connections: connections, burst: burst,
        exempt: exempt ?? [])
    ]
  }

  private mutating func readBasicAuth() -> RouteFilter? {
    let type = reader.readChoice("auth-type", ["basic"])
    let secret = reader.readReference("auth-secret", to: .secret, in: namespace)
    let format = reader.readChoice("auth-secret-type", ["auth-file", "auth-map"])
    let realm = reader.readText("auth-realm")
    if (type == nil) != (secret == nil) {
      reader.errors.append(
        "\(AnnotationReader.prefix)auth-type and auth-secret must be set together")
    }
    passwords = secret.map { ($0, format == "auth-map") }
    let defaultRealm = policy.nginx == nil ? "Authentication required" : ""
    return type.map { _ in .basicAuth(realm: realm ?? defaultRealm) }
  }

  private mutating func readExternalAuth(_ snippets: Snippets, _ configMaps: ConfigMapLookup)
    -> RouteFilter?
  {
    guard let written = reader.readURLTemplate("auth-url") else { return nil }
    // The client must not choose the server that authenticates it, as it could with a port in
    // `$http_host`, or with a wildcard host.
    let url =
      ["http://", "https://"].lazy.compactMap { scheme in
        written.removingPrefix(scheme + "$http_host/").map { scheme + "$host/" + $0 }
      }.first ?? written
    let allowsHostVariable = hasFixedHosts
    authServer = reader.readValue(
      "auth-url",
      "an http:// or https:// URL; its host can be $host only if every rule has an exact host"
    ) { _ in
      guard url.hasPrefix(bytes: "http://") || url.hasPrefix(bytes: "https://"),
        !url.contains(byte: "#"), let parsed = try? URL(url),
        parsed.host == "$host" ? allowsHostVariable : IngressRoute.isValidHost(parsed.host)
      else { return nil }
      return parsed
    }
    let parameter =
      reader.readText("auth-signin-redirect-param", "a parameter name") {
        PercentEncoding.encoded($0) == $0
      } ?? "rd"
    var signIn = reader.readURLTemplate("auth-signin")
    if let page = signIn { signIn = absolute(page) }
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
    return .externalAuth(
      url: url, method: method, signIn: signIn, copying: headers ?? [],
      exchange: readAuthExchange(snippets, configMaps))
  }

  private mutating func readAuthExchange(_ snippets: Snippets, _ configMaps: ConfigMapLookup)
    -> RouteFilter.AuthExchange
  {
    var result = snippets.location.authExchange
    if policy.nginx != nil {
      result.alwaysSetsCookie = reader.readBool("auth-always-set-cookie") == true
      if reader["auth-method"]?.isEmpty == false {
        result.headers += [("x-original-uri", "$request_uri"), ("x-scheme", "$scheme")]
      }
    }
    if let target = reader.readURLTemplate("auth-request-redirect") {
      result.headers.append(("x-auth-request-redirect", target))
    }
    for header in readHeaders("auth-proxy-set-headers", configMaps) {
      if let unknown = NginxVariables.firstUnknown(in: header.value, custom: reader.variables) {
        reader.errors.append(
          "\(AnnotationReader.prefix)auth-proxy-set-headers has the unsupported variable \(unknown)"
        )
      }
      result.headers.append(header)
    }
    result.headers += snippets.auth.authExchange.headers
    return result
  }

  // MARK: - TLS

  mutating func readClientCertificate() -> [RouteFilter] {
    guard let secret = reader.readReference("auth-tls-secret", to: .secret, in: namespace) else {
      return []
    }
    let modes = RouteFilter.CertificateMode.allCases.map(\.rawValue) + ["off"]
    let choice = reader.readChoice("auth-tls-verify-client", modes) ?? "on"
    let depth = max(reader.readInteger("auth-tls-verify-depth", in: 0...100) ?? 1, 1)
    let subject = reader.readText("auth-tls-match-cn")
    let errorPage = reader.readURLTemplate("auth-tls-error-page")
    let isPassed = reader.readBool("auth-tls-pass-certificate-to-upstream") == true
    guard let mode = RouteFilter.CertificateMode(rawValue: choice) else {
      // No request can have a matching certificate.
      guard subject == nil else { return [.respond(status: 403)] }
      // The backend may trust these headers, so the client must not set them.
      return ["cert", "issuer-dn", "subject-dn", "verify"].map {
        .setHeader("ssl-client-\($0)", $0 == "verify" ? "NONE" : "", of: .input)
      }
    }
    if !hasFixedHosts {
      reader.errors.append(
        "\(AnnotationReader.prefix)auth-tls-secret requires that every rule has an exact host")
    }
    clientAuthority = secret
    return [
      .clientCertificate(
        mode, depth: depth, subject: subject, errorPage: errorPage, isPassed: isPassed)
    ]
  }

  mutating func readBackendTLS() {
    let schemes: [String: IngressRoute.Scheme] = [
      "HTTP": .http, "AUTO_HTTP": .http, "HTTPS": .https, "GRPC": .h2c, "GRPCS": .h2,
    ]
    backendScheme = reader.readChoice("backend-protocol", schemes.keys.sorted()).flatMap {
      schemes[$0]
    }
    let verifies = reader.readBool("proxy-ssl-verify") == true
    backendTLS = reader.readReference("proxy-ssl-secret", to: .secret, in: namespace).map {
      ($0, verifies)
    }
    serverName = reader.readText("proxy-ssl-name", "a host name", where: IngressRoute.isValidHost)
    // This annotation is accepted but has no effect, because `sendsServerName` decides.
    _ = reader.readBool("proxy-ssl-server-name")
    // In ingress-nginx, the locations of a `server-snippet` inherit the verification.
    if verifies, proxyTargets.values.contains(where: { $0.scheme == "https" }) {
      reader.errors.append(
        "Keelson cannot enforce \(AnnotationReader.prefix)proxy-ssl-verify for proxy_pass; use a "
          + "rule with an ExternalName Service instead")
    }
    if verifies, backendTLS == nil || ![.https, .h2].contains(backendScheme) {
      reader.errors.append(
        "\(AnnotationReader.prefix)proxy-ssl-verify requires proxy-ssl-secret, and backend-protocol HTTPS or GRPCS"
      )
    }
  }
}
