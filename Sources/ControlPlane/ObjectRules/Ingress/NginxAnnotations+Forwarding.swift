import Base
import HTTP
import NetworkModel
import Objects

/// The annotations that change requests and responses, or choose the backend.
extension NginxAnnotations {
  mutating func readBodyLimit() -> [RouteFilter] {
    let given = reader.readValue("proxy-body-size", "a size such as 8m", NginxUnits.bytes)
    let bytes = given ?? policy.nginx?.bodyBytes ?? 0
    policy.upstream.limitsBody = bytes > 0
    return bytes > 0 ? [.bodyLimit(bytes: bytes)] : []
  }

  // MARK: - Redirects

  mutating func readRedirects() -> [RouteFilter] {
    redirectsWWW = reader.readBool("from-to-www-redirect") == true
    var filters: [RouteFilter] = []
    for (name, status) in [("temporal-redirect", Int64(302)), ("permanent-redirect", 301)] {
      guard let location = reader.readURLTemplate(name) else { continue }
      let code = reader.readInteger("\(name)-code", in: 300...308)
      filters.append(.redirect(to: absolute(location), status: code ?? status))
    }
    return filters
  }

  /// Returns a location as nginx sends it, if the class has its defaults.
  func absolute(_ location: String) -> String {
    policy.nginx != nil && location.hasPrefix(bytes: "/")
      ? "$scheme://$http_host" + location : location
  }

  /// The filter for a `rewrite-target` that is a URL.
  var redirectingRewrite: [RouteFilter] {
    guard let rewriteTarget, NginxSnippet.isAbsolute(rewriteTarget) else { return [] }
    return [.rewritePath(.template, rewriteTarget)]
  }

  mutating func readAppRoot() -> [RouteFilter] {
    let root = reader.readText("app-root", "a path") {
      $0.hasPrefix(bytes: "/") && !$0.contains(byte: "$")
    }
    guard let root, root != "/" else { return [] }
    return [.redirect(to: "$scheme://$http_host" + root, status: 302, path: "/")]
  }

  mutating func readHTTPSRedirect() -> [RouteFilter] {
    let always = reader.readBool("force-ssl-redirect") == true
    let withTLS = reader.readBool("ssl-redirect") != false
    let keepsSlash = reader.readBool("preserve-trailing-slash") == true
    return always || withTLS ? [.httpsRedirect(always: always, keepsSlash: keepsSlash)] : []
  }

  // MARK: - Backends

  private static let aliasesMax = 256

  mutating func readForwarding() {
    usesPatterns = reader.readBool("use-regex") == true
    let host = reader.readTemplate("upstream-vhost", "a host name") {
      $0.contains(byte: "$") ? !$0.contains(byte: " ") : (try? URL("http://" + $0))?.path == ""
    }
    setBackendHeader("host", to: host)
    let prefix = reader.readTemplate("x-forwarded-prefix", "a path")
    // ingress-nginx sends the prefix only for a rewritten path.
    if policy.nginx == nil || rewriteTarget != nil {
      setBackendHeader("x-forwarded-prefix", to: prefix)
    }
    readTimeouts()
    readReplacements()
    if let key = reader.readTemplate("upstream-hash-by") {
      policy.upstream.hashesKey = true
      policy.forwardingFilters.append(.hashKey(key))
    }
    policy.headerBytes =
      reader.readValue("proxy-buffer-size", "a size such as 16k", NginxUnits.bytes) ?? 0
    fallbackService = reader.readReference("default-backend", to: .service, in: namespace)
    let names = reader.readList("server-alias", of: "host names") {
      IngressRoute.isValidHost($0.lowercased()) ? $0.lowercased() : nil
    }
    aliases = Array((names ?? []).prefix(Self.aliasesMax))
    if aliases.count < names?.count ?? 0 {
      reader.errors.append(
        "\(AnnotationReader.prefix)server-alias has more than \(Self.aliasesMax) names; the rest "
          + "needs another Ingress")
    }
  }

  private mutating func setBackendHeader(_ name: String, to template: String?) {
    guard let template else { return }
    if template.contains(byte: "$") {
      policy.forwardingFilters.append(.setHeader(name, template, of: .backend))
    } else {
      policy.filters.append(.editHeader(.set, name, template))
    }
  }

  private mutating func readTimeouts() {
    let hasNginxDefaults = policy.nginx != nil
    let connect = reader.readSeconds("proxy-connect-timeout") ?? (hasNginxDefaults ? 5 : nil)
    policy.upstream.connectSeconds = connect.map { UInt16(min($0, 75)) }
    // haproxy has one timeout for both directions, so the send timeout can only extend the default.
    let read = reader.readSeconds("proxy-read-timeout")
    let send = reader.readSeconds("proxy-send-timeout")
    guard read != nil || send != nil || hasNginxDefaults else { return }
    let seconds = read ?? max(send ?? 0, hasNginxDefaults ? 60 : 300)
    policy.filters.append(.timeout(milliseconds: seconds * 1000))
  }

  /// Reads the annotations that replace parts of `Set-Cookie` and `Location`.
  private mutating func readReplacements() {
    let parts: KeyValuePairs<String, RouteFilter.ResponsePart> = [
      "proxy-cookie-path": .cookiePath, "proxy-cookie-domain": .cookieDomain,
    ]
    for (name, part) in parts {
      let text = reader.readTemplate(name, "off, or two words without a regular expression") {
        $0 == "off" || Self.words(in: $0).count == 2 && !$0.hasPrefix(bytes: "~")
      }
      guard let words = text.map(Self.words), words.count == 2 else { continue }
      policy.forwardingFilters.append(.replace(part, from: words[0], to: words[1]))
    }
    let from = reader.readTemplate("proxy-redirect-from", "text without a regular expression") {
      !$0.hasPrefix(bytes: "~")
    }
    let to = reader.readTemplate("proxy-redirect-to")
    guard let from, let to, from != "off", from != "default", to != "off" else { return }
    policy.forwardingFilters.append(.replace(.location, from: from, to: to))
  }

  /// Splits text as nginx splits the arguments of a directive.
  private static func words(in text: String) -> [String] {
    guard let directives = try? NginxDirective.parse(text + ";"), directives.count == 1 else {
      return []
    }
    return [directives[0].name] + directives[0].arguments
  }

  mutating func readCanary() {
    guard reader.readBool("canary") == true else { return }
    let header = reader.readText(
      "canary-by-header", "a header name", where: RouteFilter.isHTTPToken)
    let value = reader.readText("canary-by-header-value")
    let pattern = reader.readText("canary-by-header-pattern")
    let cookie = reader.readText(
      "canary-by-cookie", "a cookie name", where: RouteFilter.isHTTPToken)
    let weight = reader.readInteger("canary-weight", in: 0...1_000_000) ?? 0
    let total = reader.readInteger("canary-weight-total", in: 0...1_000_000) ?? 0
    policy.canary = CanaryRule(
      header: (header, value, pattern), cookie: cookie, weight: weight, total: max(total, 100))
  }

  mutating func readAffinity() {
    guard reader.readChoice("affinity", ["cookie"]) != nil else { return }
    func readCookieAttribute(_ name: String) -> String? {
      reader.readText("session-cookie-\(name)", "text without a semicolon") {
        !$0.contains(byte: ";")
      }
    }
    _ = reader.readChoice("affinity-mode", ["balanced", "persistent"])
    let maxAge = reader.readSeconds("session-cookie-max-age")
    let expires = reader.readSeconds("session-cookie-expires")
    let age = policy.nginx == nil ? maxAge ?? expires : maxAge
    let attributes = [
      age.map { "; Max-Age=\($0)" }, readCookieAttribute("domain").map { "; Domain=\($0)" },
      reader.readChoice("session-cookie-samesite", ["None", "Lax", "Strict"]).map {
        "; SameSite=\($0)"
      }, reader.readBool("session-cookie-secure") == true ? "; Secure" : nil,
    ]
    let name = reader.readText(
      "session-cookie-name", "a cookie name", where: RouteFilter.isHTTPToken)
    policy.upstream.isSticky = true
    policy.filters.append(
      .sessionAffinity(
        cookie: name ?? "INGRESSCOOKIE", path: readCookieAttribute("path"),
        attributes: attributes.compactMap(\.self).joined(),
        expiresSeconds: policy.nginx == nil ? nil : expires))
  }
}
