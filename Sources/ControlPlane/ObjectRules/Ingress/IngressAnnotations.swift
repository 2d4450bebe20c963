import Base
public import JSON
public import ReconcilerKit

/// The annotations of an Ingress or its Service that were written for other controllers.
public struct IngressAnnotations {
  public let nginx: NginxAnnotations
  /// Whether any annotation forbids plain HTTP.
  public private(set) var requiresHTTPS = false
  /// The annotations that have no effect and do not restrict access.
  public private(set) var ignored: [String] = []
  /// Descriptions of the ignored annotations that have a visible effect in ingress-nginx.
  public private(set) var unsupported: [String] = []
  /// The annotations that may restrict access and that Keelson cannot enforce.
  private var unenforced: [String] = []
  /// The unknown annotations whose keys resemble those of restrictions.
  private var misspelled: [String] = []

  private static let domains = [
    "ingress.kubernetes.io", "nginx.org", "nginx.com", "f5.com", "haproxy.org", "haproxy.com",
    "haproxy-ingress.github.io", "konghq.com", "apisix.apache.org", "projectcontour.io",
    "ingress.pomerium.io", "haproxy.router.openshift.io", "higress.io", "zalando.org",
    "ingress.cilium.io", "ingress.appscode.com", "bunkerweb.io", "k8s.ngrok.com",
  ]
  /// Substrings of the names of annotations that restrict access. Snippets, middlewares and plugins
  /// can contain any rule.
  private static let restrictingKeywords = [
    "auth", "jwt", "oidc", "whitelist", "allowlist", "allow-list", "allowed_", "blacklist",
    "blocklist", "denylist", "deny-list", "source-range", "cidrs", "security-group", "client-ca",
    "tls.options", "ssl-passthrough", "ssl-ciphers", "tls-minimum", "modsecurity", "owasp", "waf",
    "app-protect",
    "limit-rp", "limit-req", "limit-connections", "rate-limit", "snippet", "config-backend",
    "middlewares", "plugin", "policies", "skipper-filter", "skipper-predicate", "block-methods",
    "block-referers", "block-user-agents", "http-allow-methods", "use-private-ip", "traffic-policy",
  ]
  private static let httpsSettings = [
    "ssl-redirect": "true", "force-ssl-redirect": "true", "redirect-to-https": "true",
    "router.tls": "true", "router.entrypoints": "websecure", "protocols": "https",
    "force-https": "enabled",
  ]
  /// The prefixes of the ingress-nginx annotations that restrict access and that Keelson lacks.
  private static let nginxRestrictions = [
    "auth-", "enable-global-auth", "enable-modsecurity", "enable-owasp", "modsecurity-snippet",
    "proxy-ssl-ciphers", "proxy-ssl-protocols", "ssl-ciphers", "ssl-passthrough", "stream-snippet",
  ]
  private static let modSecuritySettings = ["enable-owasp-core-rules", "modsecurity-snippet"]
  /// The other ingress-nginx annotations that Keelson lacks, and whose absence users can notice.
  /// A key with `=` applies only to that value.
  private static let nginxFeatures = [
    "affinity-canary-behavior=legacy": "a client with an affinity cookie keeps its backend",
    "auth-cache-key": "every request is sent to auth-url",
    "connection-proxy-header": "backends get Connection only for WebSocket",
    "custom-http-errors": "clients get the backend's own error responses",
    "enable-opentelemetry": "the proxy creates no spans",
    "limit-rate": "the bandwidth is not limited",
    "load-balance=ewma": "endpoints are used round-robin",
    "mirror-target": "requests are not mirrored",
    "proxy-http-version=1.0": "backends get HTTP/1.1",
    "proxy-request-buffering=on": "backends get a request's body while it arrives",
    "proxy-ssl-verify-depth": "a backend's certificate chain can have any length",
    "relative-redirects": "redirects are absolute",
    "service-upstream": "requests go to the endpoints instead of the cluster IP",
    "session-cookie-conditional-samesite-none": "all browsers get SameSite=None",
    "ssl-prefer-server-ciphers=false": "the server's order of ciphers applies",
    "upstream-hash-by-subset": "each key has one endpoint",
    "use-port-in-redirects": "redirects have the node's HTTPS port unless it is 443",
  ]

  /// Reads an Ingress or a Service. Keelson implements no annotation on a Service.
  public init(
    of ingress: JSONObject, isService: Bool = false, settings: NginxClassSettings = .init(),
    configMaps: NginxAnnotations.ConfigMapLookup = { _ in [:] }
  ) {
    nginx = NginxAnnotations(of: ingress, settings: settings, configMaps: configMaps)
    let handled = isService ? [] : nginx.handled
    let annotations = ingress["metadata"]?["annotations"]
    // An Ingress that selects such a class was written for ingress-nginx, which ignores the
    // annotations of other controllers, and those that it does not know.
    let isForNginx = settings.defaults != nil && IngressClasses.className(in: ingress) != nil
    let hasTLS = ingress["spec"]?["tls"]?[0] != nil
    requiresHTTPS =
      hasTLS && nginx.protectsLogins
      || !isForNginx && annotations?["kubernetes.io/ingress.allow-http"] == "false"
    let disablesModSecurity = isForNginx && nginx.reader["enable-modsecurity"] == "false"
    for annotation in annotations?.object?.members ?? [] where !handled.contains(annotation.name) {
      guard let (domain, name) = annotation.name.lowercased().split(atFirst: "/"),
        Self.domains.contains(where: { ".\(domain)".hasSuffix(bytes: ".\($0)") })
      else { continue }
      // Early releases of ingress-nginx had this prefix. Some operators still write both.
      let hasEarlyPrefix = domain == "ingress.kubernetes.io"
      if hasEarlyPrefix, annotations?[AnnotationReader.prefix + name] == annotation.value {
        continue
      }
      let value = (annotation.value.string ?? "").lowercased()
      let isNginx = annotation.name.hasPrefix(bytes: AnnotationReader.prefix)
      let effect =
        Self.nginxFeatures["\(name)=\(value)"]
        ?? (Self.isDisabled(value) ? nil : Self.nginxFeatures[String(name)])
      if isNginx, let effect {
        unsupported.append("\(annotation.name) has no effect: \(effect)")
      }
      let mayRestrict =
        !isForNginx || hasEarlyPrefix
        || isNginx && Self.nginxRestrictions.contains(where: name.hasPrefix(bytes:))
      // In ingress-nginx, `ssl-redirect` applies only to an Ingress with TLS.
      if !isForNginx, Self.httpsSettings[String(name)] == value, hasTLS || name != "ssl-redirect" {
        requiresHTTPS = true
      } else if Self.httpsSettings[String(name)] != nil, value == "false" {
        continue
      } else if isNginx, disablesModSecurity, Self.modSecuritySettings.contains(String(name)) {
        ignored.append(annotation.name)
      } else if mayRestrict, Self.restrictsAccess(name, value) {
        unenforced.append(annotation.name)
      } else {
        ignored.append(annotation.name)
      }
    }
    for (key, value) in settings.unsupported {
      let name = key.dropFirst(AnnotationReader.prefix.count)
      let title = "\(key) of the IngressClass"
      if Self.restrictsAccess(name, value) {
        unenforced.append(title)
      } else {
        ignored.append(title)
      }
    }
    if !isService {
      let known = handled.union(unenforced)
      let others = (annotations?.object?.members ?? []).filter { annotation in
        let value = annotation.value.string?.lowercased() ?? ""
        return !known.contains(annotation.name) && (value.isEmpty || !Self.isDisabled(value))
      }
      misspelled = nginx.misspelledRestrictions(among: others.map(\.name).sorted())
    }
    ignored.sort()
    unsupported.sort()
  }

  /// Reads an Ingress with the settings of its class. Fails unless Keelson serves that class.
  public init?(ofServed ingress: JSONObject, in view: ClusterView) {
    guard let ingressClass = IngressClasses.findClass(for: ingress, in: view),
      IngressClasses.isKeelsonClass(ingressClass)
    else { return nil }
    self.init(of: ingress, settings: NginxClassSettings(of: ingressClass))
  }

  private static func isDisabled(_ value: String) -> Bool {
    ["", "false", "off", "none"].contains(value)
  }

  private static func restrictsAccess(_ name: Substring, _ value: String) -> Bool {
    if isDisabled(value) { return false }
    switch name {
    case "policy", "methods", "proxy-ssl-protocols": return true
    case "auth-cache-key", "auth-cache-duration", "auth-keepalive", "auth-always-set-cookie",
      "auth-keepalive-requests", "auth-keepalive-share-vars", "auth-keepalive-timeout":
      return false
    case "scheme": return value == "internal"
    case "router.entrypoints":
      let entryPoints = value.filter { $0 != " " }.split(byte: ",")
      return !entryPoints.contains { ["web", "websecure", "http", "https"].contains($0) }
    default:
      return name.hasPrefix("headers.") || restrictingKeywords.contains { name.contains(bytes: $0) }
    }
  }

  public var rejectionReason: String? {
    guard !unenforced.isEmpty else {
      let error = ineffectiveRestrictionError ?? nginx.securityErrors.first
      return error.map { "\($0); until then, requests fail with status 503" }
    }
    return "Keelson cannot enforce \(unenforced.sorted().prefix(3).joined(separator: ", ")); "
      + "requests fail with status 503 until you remove the annotations that restrict access "
      + "or use another ingress controller"
  }

  /// The error for an Ingress that would be less restricted than its annotations suggest.
  public var ineffectiveRestrictionError: String? {
    nginx.emptyRestrictions.first.map { "\($0) is empty; give it a value, or remove it" }
      ?? misspelled.first.map { "\($0) is not a known restriction; correct it, or remove it" }
  }

  /// The warning for a client that writes an Ingress with an unusable annotation.
  public static func warning(for ingress: JSONObject, in view: ClusterView) -> String? {
    guard let annotations = Self(ofServed: ingress, in: view) else { return nil }
    return annotations.rejectionReason.map { "this Ingress is not served: \($0)" }
      ?? annotations.nginx.corsWarnings.first
      ?? annotations.nginx.errors.first.map { "\($0); the annotation is ignored" }
  }
}
