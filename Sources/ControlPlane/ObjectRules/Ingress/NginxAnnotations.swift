import Base
public import HTTP
import JSON
public import NetworkModel
public import Objects

/// The ingress-nginx annotations that Keelson implements.
public struct NginxAnnotations {
  /// The filters and settings. The parts that come from other objects are missing.
  public internal(set) var policy = IngressPolicy()
  public internal(set) var passwords: (secret: ObjectKey, isMap: Bool)?
  /// The scheme, host and port of the authentication service.
  public internal(set) var authServer: URL?
  public internal(set) var backendTLS: (secret: ObjectKey, verifies: Bool)?
  /// The Secret with the CA certificates for clients.
  public internal(set) var clientAuthority: ObjectKey?
  /// The URLs of `proxy_pass` in the `server-snippet`, by origin.
  public private(set) var proxyTargets: [String: URL] = [:]
  /// The Service for the requests whose own Service has no endpoints.
  public internal(set) var fallbackService: ObjectKey?
  public internal(set) var backendScheme: IngressRoute.Scheme?
  public internal(set) var serverName: String?
  public internal(set) var rewriteTarget: String?
  public internal(set) var usesPatterns = false
  public internal(set) var redirectsWWW = false
  /// The other names of the first rule's host.
  public internal(set) var aliases: [String] = []
  public private(set) var logsAccess: Bool?
  /// The directives of the snippets that have no effect, unlike in nginx.
  public private(set) var ignoredDirectives: [String] = []
  /// The lowercase names of the headers that the snippets replace, and that nginx sends twice.
  private(set) var replacedHeaders: [String] = []
  /// Whether the `server-snippet` has `allow` or `deny` outside of a `location`.
  public private(set) var hasServerAddressRules = false
  /// The ConfigMap that an annotation names, if it does not exist.
  public internal(set) var missingConfigMap: ObjectKey?
  /// The ways in which retries and custom errors differ from those of ingress-nginx.
  var failureDifferences: [String] = []
  /// The effects of invalid CORS values that still apply in part.
  public internal(set) var corsWarnings: [String] = []
  /// The `corsWarnings` about values with which ingress-nginx would allow more.
  var corsDifferences: [String] = []
  /// The errors in security settings. An Ingress that has any is not served.
  private(set) var securityErrors: [String] = []
  /// The keys of the restrictions that are empty. An Ingress that has any is not served.
  var emptyRestrictions: [String] = []
  /// Whether authentication requires HTTPS on hosts with TLS, in a class with Keelson's defaults.
  private(set) var protectsLogins = false
  var reader: AnnotationReader
  let namespace: String
  /// Whether each request for the Ingress has the exact host of one of its rules, or an alias.
  let hasFixedHosts: Bool

  /// Returns the data of a ConfigMap, or nil if it does not exist.
  public typealias ConfigMapLookup = (ObjectKey) -> [String: String]?

  /// The errors in other annotations, which are then ignored.
  public var errors: [String] { reader.errors }
  var handled: Set<String> { reader.handled }

  /// Whether the Ingress has a setting that may restrict all requests for its hosts.
  public var mayRestrictHosts: Bool {
    reader["server-snippet"]?.isEmpty == false
      || reader["auth-tls-secret"]?.isEmpty == false && reader["auth-tls-verify-client"] != "off"
  }

  /// Whether TLS backends get a server name. By default, ingress-nginx sends none.
  public var sendsServerName: Bool { policy.nginx == nil || backendTLS != nil || serverName != nil }

  public var usesServicePort: Bool {
    fallbackService != nil
      || handled.contains { reader.annotations[$0]?.contains(bytes: "service_port") == true }
  }

  init(of ingress: JSONObject, settings: NginxClassSettings, configMaps: ConfigMapLookup) {
    let (meta, spec) = (ObjectMeta(of: ingress), NetworkingV1.Ingress(ingress).spec)
    reader = AnnotationReader(annotations: settings.completing(meta.annotations))
    reader.inherited = settings.inherited
    namespace = meta.namespace
    hasFixedHosts =
      !spec.rules.isEmpty && !spec.rules.map(\.host).contains(where: HostPatternSet.isPattern)
      // Only with Keelson's own defaults, a default backend also serves all other hosts.
      && (spec.defaultBackend == nil || settings.defaults != nil)
    policy.nginx = settings.defaults
    policy.nginx?.hasTLS = !spec.tls.isEmpty
    checkEmptyRestrictions(in: meta.annotations)
    let snippets = readSnippets()
    let access = readAccess(snippets, configMaps: configMaps)
    let certificate = readClientCertificate()
    readBackendTLS()
    readCanary()
    policy.usesPassthrough = reader.readBool("ssl-passthrough") == true
    securityErrors = exchange(&reader.errors, with: settings.errors)
    let customHeaders = readCustomHeaders(configMaps)
    rewriteTarget = reader.readURLTemplate("rewrite-target")
    arrangeFilters(snippets, access: access, certificate: certificate, headers: customHeaders)
    readForwarding()
    readAffinity()
    readRetries(adding: snippets.location.retryConditions)
    logsAccess = reader.readBool("enable-access-log")
    hasServerAddressRules = !snippets.server.addressRules.isEmpty
    ignoredDirectives = Set(snippets.all.flatMap(\.ignored)).sorted()
    replacedHeaders = Set(snippets.all.flatMap(\.replacedHeaders)).sorted()
    policy.headerBytes = max(policy.headerBytes, snippets.all.map(\.headerBytes).max() ?? 0)
    if snippets.server.keepsUnderscores { policy.nginx?.keepsUnderscores = true }
    if policy.usesPassthrough, let error = passthroughError(in: spec) {
      securityErrors.append(error)
    }
    policy.requiresVersion2 =
      policy.nginx != nil || policy.usesPassthrough
      || policy.filters.contains(where: \.requiresVersion2)
  }

  /// Reads the remaining filters, and puts all into the order in which they run.
  private mutating func arrangeFilters(
    _ snippets: Snippets, access: AccessFilters, certificate: [RouteFilter], headers: [RouteFilter]
  ) {
    let location = snippets.location
    let (cors, redirects, root) = (readCORS(), readRedirects(), readAppRoot())
    let (bodyLimit, limits) = (readBodyLimit(), location.inputHeaders + access.limits)
    let server = certificate + snippets.server.serverFilters
    let declarations = location.declarations + headers
    // A browser sends no credentials with a preflight request, so CORS precedes authentication.
    let stages: [[RouteFilter]]
    if policy.nginx == nil {
      // A client must not send its credentials over HTTP to a host that has TLS.
      protectsLogins = !access.logins.isEmpty && reader["ssl-redirect"]?.lowercased() != "false"
      let https: [RouteFilter] =
        protectsLogins ? [.httpsRedirect(always: false, keepsSlash: true)] : []
      stages = [
        server, https, declarations, location.rewrites, access.clients, cors, bodyLimit, limits,
        access.logins, redirects, root,
      ]
    } else {
      // This is the order of nginx's phases: the body's size, all redirects, the access checks.
      policy.hostFilters = server + root
      stages = [
        readCustomErrors(), declarations, bodyLimit, cors, location.rewrites, redirects,
        redirectingRewrite,
        readHTTPSRedirect(), limits,
        access.clients, access.logins,
      ]
    }
    policy.filters = stages.flatMap(\.self) + location.backendFilters
  }

  // MARK: - Snippets

  struct Snippets {
    var server = NginxSnippet(.server)
    var location = NginxSnippet(.location)
    var auth = NginxSnippet(.auth)

    var all: [NginxSnippet] { [server, location, auth] }
  }

  private mutating func readSnippets() -> Snippets {
    let server = parseSnippet("server-snippet")
    let location = parseSnippet("configuration-snippet")
    let auth = reader["auth-url"] == nil ? [] : parseSnippet("auth-snippet")
    reader.variables = NginxSnippet.variables(definedIn: server + location + auth)
    let snippets = Snippets(
      server: interpret(server, of: "server-snippet", in: .server),
      location: interpret(location, of: "configuration-snippet", in: .location),
      auth: interpret(auth, of: "auth-snippet", in: .auth))
    if policy.nginx != nil {
      proxyTargets = snippets.server.proxyTargets
    } else if !snippets.server.proxyTargets.isEmpty {
      reportSnippetProblem(
        .init("proxy_pass needs a class with the defaults of ingress-nginx"), in: "server-snippet")
    }
    for (name, value) in snippets.location.annotations {
      reader.annotations[AnnotationReader.prefix + name] = value
    }
    return snippets
  }

  private mutating func parseSnippet(_ name: String) -> [NginxDirective] {
    guard let text = reader.readValue(name, "text", { $0 }) else { return [] }
    do { return try NginxDirective.parse(text) } catch {
      reportSnippetProblem(error, in: name)
      return []
    }
  }

  private mutating func interpret(
    _ directives: [NginxDirective], of name: String, in context: NginxSnippet.Context
  ) -> NginxSnippet {
    let usesGRPC = reader["backend-protocol"]?.uppercased().hasPrefix(bytes: "GRPC") == true
    var snippet = NginxSnippet(context, variables: reader.variables, usesGRPC: usesGRPC)
    do { try snippet.read(directives) } catch { reportSnippetProblem(error, in: name) }
    return snippet
  }

  private mutating func reportSnippetProblem(_ problem: NginxDirective.Problem, in name: String) {
    reader.errors.append(
      "Keelson cannot enforce \(AnnotationReader.prefix)\(name): \(problem.message)")
  }

  // MARK: - Headers in ConfigMaps

  /// Reads the headers in the ConfigMap that an annotation names, in alphabetical order.
  mutating func readHeaders(_ name: String, _ configMaps: ConfigMapLookup)
    -> [(name: String, value: String)]
  {
    guard let key = reader.readReference(name, to: .configMap, in: namespace) else { return [] }
    guard let data = configMaps(key) else {
      missingConfigMap = key
      return []
    }
    let headers = data.sorted(by: <).map { (name: $0, value: String($1.trimmed)) }
    let isValid = headers.allSatisfy {
      NginxSnippet.isEditable(header: $0.name) && RouteFilter.isHeaderValue($0.value)
    }
    guard isValid, headers.count <= NginxDirective.countMax else {
      reader.errors.append(
        "configmap/\(key.name) must have at most \(NginxDirective.countMax) header names as keys, "
          + "each with one line of text")
      return []
    }
    return headers
  }

  private mutating func readCustomHeaders(_ configMaps: ConfigMapLookup) -> [RouteFilter] {
    // With Keelson's own defaults, the Ingress is served without the headers.
    if policy.nginx == nil,
      let key = reader.readReference("custom-headers", to: .configMap, in: namespace),
      configMaps(key) == nil
    {
      reader.errors.append("configmap/\(key.name) for custom-headers does not exist")
      return []
    }
    return readHeaders("custom-headers", configMaps).map {
      .editHeader($0.value.isEmpty ? .remove : .set, $0.name, $0.value, ofResponse: true)
    }
  }
}
