public import Base
public import HTTP
import JSON
import Regex

/// A server from which the images of a registry are pulled.
public struct RegistryEndpoint: Equatable, Sendable, CustomStringConvertible {
  /// If the URL has a path, the path replaces `/v2`.
  let url: URL
  let isMirror: Bool

  public var description: String { (isMirror ? "mirror " : "") + url.description }
}

/// A node's mirrors, credentials and certificates, in the format of k3s' `registries.yaml`.
public struct RegistrySettings: Sendable {
  /// A request fails if the server sends no data for this long.
  public private(set) var stallTimeout = Duration.seconds(60)
  public var proxies = HTTPProxySettings()
  private var mirrors: [String: Mirror] = [:]
  private var servers: [String: ServerSettings] = [:]
  private var isMirrorsOnly = false
  private var clusterRegistry: URL?

  public struct TLSOptions: Hashable, Sendable {
    public var trustedFile: String?
    public var includesSystemRoots = true
    public var certificateFile: String?
    public var keyFile: String?
    public var skipsVerification = false
  }

  /// The settings for one host and port.
  struct ServerSettings: Hashable, Sendable {
    var credential: RegistryCredential?
    var tls: TLSOptions?
  }

  private struct Mirror {
    var urls: [URL] = []
    var rewrites: [(pattern: CapturingPattern, template: String)] = []
  }

  private static let dockerHubHost = "registry-1.docker.io"

  public init() {}

  /// Parses the file. Unknown keys are errors, because a typo would send pulls to the wrong server.
  public init(_ text: Bytes, file: String) throws(ImageError) {
    // This dialect keeps the spelling of an unquoted password such as 0123.
    var options = YAMLOptions()
    options.dialect = .compose
    do {
      try readSettings(
        Setting(YAMLDocument.documents(in: text).first?.value),
        verbatim: Setting(YAMLDocument.documents(in: text, options: options).first?.value))
    } catch {
      throw .settings(file: file, reason: "\(error)")
    }
  }

  /// Sets the address of the cluster's registry, and certificates that no other server gets.
  public mutating func trustClusterRegistry(
    at address: String, trustedFile: String?, certificateFile: String?, keyFile: String?
  ) {
    let authority = "\(address):\(ClusterRegistry.pullPort)"
    clusterRegistry = URL(web: "https://" + authority)
    servers[authority] = ServerSettings(
      tls: TLSOptions(
        trustedFile: trustedFile, includesSystemRoots: false, certificateFile: certificateFile,
        keyFile: keyFile))
  }

  /// Returns the TLS settings for a request during a pull from `endpoint`. A token service or the
  /// target of a redirect uses the endpoint's settings, unless it has settings of its own.
  public func tlsOptions(for url: URL, from endpoint: RegistryEndpoint) -> TLSOptions {
    if let own = servers[Self.canonicalHostPort(url.authority)] { return own.tls ?? TLSOptions() }
    let inherited = endpoint.url == clusterRegistry ? nil : serverSettings(at: endpoint.url).tls
    return inherited ?? servers["*"]?.tls ?? TLSOptions()
  }

  func serverSettings(at url: URL) -> ServerSettings {
    servers[Self.canonicalHostPort(url.authority)] ?? servers["*"] ?? ServerSettings()
  }

  /// Returns the registry's mirrors and then the registry itself, in the order to try them.
  func endpoints(of registry: String) -> [RegistryEndpoint] {
    // A mirror for "*" must not serve the cluster's own images.
    if registry == ClusterRegistry.name, mirrors[registry] == nil, let clusterRegistry {
      return [RegistryEndpoint(url: clusterRegistry, isMirror: false)]
    }
    let listed = mirror(of: registry).urls
    let host = registry == ImageReference.dockerHub ? Self.dockerHubHost : registry
    let own = isMirrorsOnly && !listed.isEmpty ? [] : Self.urls(of: host)
    return (listed + own.filter { !listed.contains($0) })
      .map { RegistryEndpoint(url: $0, isMirror: $0.authority != host) }
  }

  /// Returns the repository's path at an endpoint. As in k3s, `rewrite` applies only to listed
  /// endpoints, and only the first rule that changes the path is used.
  func repositoryPath(of name: ImageReference, at endpoint: RegistryEndpoint) -> String {
    let mirror = mirror(of: name.registry)
    guard mirror.urls.contains(endpoint.url) else { return name.path }
    let path = mirror.rewrites.map { $0.pattern.replacingMatches(in: name.path, with: $0.template) }
      .first { $0 != name.path }
    return path?.split(byte: "/").filter { !$0.isEmpty }.joined(separator: "/") ?? name.path
  }

  private func mirror(of registry: String) -> Mirror {
    mirrors[registry] ?? mirrors["*"] ?? Mirror()
  }

  /// Returns the URLs for an address. Without a scheme it uses HTTPS, and then HTTP on loopback.
  private static func urls(of address: String) -> [URL] {
    if address.contains(bytes: "://") { return URL(web: address).map { [$0] } ?? [] }
    return ["https", "http"].compactMap { URL(web: "\($0)://\(address)") }.filter {
      $0.scheme == "https" || $0.host == "localhost" || IPAddress($0.host)?.isLoopback == true
    }
  }

  /// Returns the canonical `host:port` for a key in the file, which may also be a URL.
  private static func canonicalHostPort(_ name: String) -> String {
    name == "_default"
      ? "*" : ImageReference.canonicalHost(registry: URL(web: name)?.authority ?? name)
  }
}

// MARK: - Parsing

extension RegistrySettings {
  /// `verbatim` is the same document, in which unquoted values keep their spelling.
  private mutating func readSettings(_ root: Setting, verbatim: Setting)
    throws(RegistrySettingError)
  {
    try root.rejectKeysOtherThan(
      "mirrors", "configs", "auths", "disable-default-registry-endpoint", "stall-timeout")
    isMirrorsOnly = try root["disable-default-registry-endpoint"].ifPresent?.bool() ?? false
    if let text = try root["stall-timeout"].ifPresent?.string() {
      guard let time = Duration(goText: text), time > .zero, time <= .seconds(3600) else {
        throw root["stall-timeout"].expectationError("a duration such as 30s, at most 1h")
      }
      stallTimeout = time
    }
    for name in try root["mirrors"].keys() {
      mirrors[Self.canonicalHostPort(name)] = try Self.readMirror(root["mirrors"][name])
    }
    for name in try root["configs"].keys() {
      try root["configs"][name].rejectKeysOtherThan("auth", "tls")
      servers[Self.canonicalHostPort(name)] = try ServerSettings(
        credential: Self.readCredential(verbatim["configs"][name]["auth"]),
        tls: Self.readTLS(root["configs"][name]["tls"]))
    }
    // `auths` is the deprecated form of `configs.*.auth`.
    for name in try root["auths"].keys() {
      let credential = try Self.readCredential(verbatim["auths"][name])
      var server = servers[Self.canonicalHostPort(name)] ?? ServerSettings(tls: servers["*"]?.tls)
      server.credential = server.credential ?? credential
      servers[Self.canonicalHostPort(name)] = server
    }
  }

  private static func readMirror(_ setting: Setting) throws(RegistrySettingError) -> Mirror {
    try setting.rejectKeysOtherThan("endpoint", "rewrite")
    var mirror = Mirror()
    for endpoint in try setting["endpoint"].list() {
      let found = urls(of: endpoint.value.string ?? "")
      guard !found.isEmpty else {
        throw RegistrySettingError(
          path: setting["endpoint"].path, "must contain URLs such as https://host:5000")
      }
      for url in found {
        let isHub = url.authority == ImageReference.dockerHub
        let actual = isHub ? URL(web: "\(url.scheme)://\(dockerHubHost)\(url.path)") ?? url : url
        if !mirror.urls.contains(actual) { mirror.urls.append(actual) }
      }
    }
    for expression in try setting["rewrite"].keys() {
      let template = try setting["rewrite"][expression].string()
      do throws(PatternError) {
        mirror.rewrites.append((try CapturingPattern(expression), template))
      } catch {
        throw RegistrySettingError(path: setting["rewrite"].path, "has an invalid key: \(error)")
      }
    }
    return mirror
  }

  private static func readCredential(_ auth: Setting) throws(RegistrySettingError)
    -> RegistryCredential?
  {
    // Entries that are copied from Docker's configuration can have an email, which is unused.
    try auth.rejectKeysOtherThan(
      "username", "password", "auth", "identity_token", "identitytoken", "token", "email")
    // Templates often leave all fields empty.
    if auth.names.allSatisfy({ !auth[$0].isPresent || auth[$0].value == "" }) { return nil }
    return try auth.convertValue(
      "username and password as strings, or auth, identity_token or token", RegistryCredential.init)
  }

  private static func readTLS(_ setting: Setting) throws(RegistrySettingError) -> TLSOptions? {
    try setting.rejectKeysOtherThan("ca_file", "cert_file", "key_file", "insecure_skip_verify")
    guard setting.isPresent else { return nil }
    func optionalFilePath(_ name: String) throws(RegistrySettingError) -> String? {
      try setting[name].value == "" ? nil : setting[name].ifPresent?.string()
    }
    let tls = try TLSOptions(
      trustedFile: optionalFilePath("ca_file"), certificateFile: optionalFilePath("cert_file"),
      keyFile: optionalFilePath("key_file"),
      skipsVerification: setting["insecure_skip_verify"].ifPresent?.bool() ?? false)
    guard (tls.certificateFile == nil) == (tls.keyFile == nil) else {
      throw RegistrySettingError(
        path: setting.path, "must set both cert_file and key_file, or neither")
    }
    return tls
  }
}

extension RegistrySettings {
  /// Returns the proxy for a URL, if any. The cluster's registry is always reached directly.
  public func proxy(for url: URL) throws(ImageError) -> HTTPProxy? {
    if [clusterRegistry?.host, ClusterRegistry.name].contains(url.host) { return nil }
    do { return try proxies.proxy(for: url) } catch {
      throw .settings(file: error.variable, reason: error.reason)
    }
  }
}
