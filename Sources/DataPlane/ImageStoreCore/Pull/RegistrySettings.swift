public import Base
public import HTTP
import JSON

/// A server that answers for a registry.
public struct RegistryEndpoint: Hashable, Sendable, CustomStringConvertible {
  /// Its path, where it has one, stands in place of `/v2`.
  let url: URL
  let isMirror: Bool

  public var description: String { (isMirror ? "mirror " : "") + url.description }
}

/// A node's mirrors, passwords and certificates, in the format of k3s' `registries.yaml`.
public struct RegistrySettings: Sendable {
  /// A server that is silent for this long has failed.
  public private(set) var stallTimeout = Duration.seconds(60)
  private var mirrors: [String: [URL]] = [:]
  private var servers: [String: Server] = [:]
  private var isMirrorsOnly = false
  private var clusterRegistry: URL?

  /// The settings for one host and port.
  public struct Server: Hashable, Sendable {
    var credential: RegistryCredential?
    public var trustedFile: String?
    public var certificateFile: String?
    public var keyFile: String?
    public var skipsVerification = false
  }

  public init() {}

  /// Refuses a key that is not honoured, since a slip here sends pulls to the wrong place.
  public init(_ text: Bytes, file: String) throws(ImageError) {
    let root = try Setting(text, file: file)
    try root.allow("mirrors", "configs", "disable-default-registry-endpoint", "stall-timeout")
    isMirrorsOnly = try root["disable-default-registry-endpoint"].flag()
    if let text = try root["stall-timeout"].text() {
      guard let time = Duration(goText: text), time > .zero, time <= .seconds(3600) else {
        throw root["stall-timeout"].failure("must be a time such as 30s, at most 1h")
      }
      stallTimeout = time
    }
    for name in try root["mirrors"].keys() {
      mirrors[ImageReference.canonical(registry: name)] = try Self.urls(root["mirrors"][name])
    }
    for name in try root["configs"].keys() {
      servers[ImageReference.canonical(registry: name)] = try Self.server(root["configs"][name])
    }
  }

  /// Has images of the cluster's own registry pulled with these files, which count for no other
  /// server.
  public mutating func trustClusterRegistry(
    trustedFile: String?, certificateFile: String?, keyFile: String?
  ) {
    let authority = "\(ClusterRegistry.address):\(ClusterRegistry.pullPort)"
    clusterRegistry = URL(web: "https://" + authority)
    servers[authority] = Server(
      trustedFile: trustedFile, certificateFile: certificateFile, keyFile: keyFile)
  }

  public func server(at url: URL) -> Server {
    servers[ImageReference.canonical(registry: url.authority)] ?? servers["*"] ?? Server()
  }

  /// The registry's mirrors and then the registry itself, in the order in which they are asked.
  func endpoints(of registry: String) -> [RegistryEndpoint] {
    // A mirror for "*" must not answer for the cluster's own images.
    if registry == ClusterRegistry.name, mirrors[registry] == nil, let clusterRegistry {
      return [RegistryEndpoint(url: clusterRegistry, isMirror: false)]
    }
    let listed = mirrors[registry] ?? mirrors["*"] ?? []
    let host = registry == ImageReference.dockerHub ? "registry-1.docker.io" : registry
    let own = ["https", "http"].compactMap { URL(web: "\($0)://\(host)") }
      .filter { $0.scheme == "https" || ["localhost", "127.0.0.1", "::1"].contains($0.host) }
    let fallbacks = isMirrorsOnly && !listed.isEmpty ? [] : own.filter { !listed.contains($0) }
    return (listed + fallbacks).map { RegistryEndpoint(url: $0, isMirror: $0.authority != host) }
  }

  private static func urls(_ mirror: Setting) throws(ImageError) -> [URL] {
    try mirror.allow("endpoint")
    let list = mirror["endpoint"]
    return try (list.read("a list", \.array) ?? []).map { value throws(ImageError) in
      let text = value.string ?? ""
      guard let url = URL(web: text.contains("://") ? text : "https://" + text) else {
        throw list.failure("must hold URLs such as https://host:5000")
      }
      return url
    }
  }

  private static func server(_ setting: Setting) throws(ImageError) -> Server {
    let (auth, tls) = (setting["auth"], setting["tls"])
    try setting.allow("auth", "tls")
    try auth.allow("username", "password", "auth")
    try tls.allow("ca_file", "cert_file", "key_file", "insecure_skip_verify")
    let server = try Server(
      credential: auth.read("username and password as texts, or auth", RegistryCredential.init),
      trustedFile: tls["ca_file"].text(), certificateFile: tls["cert_file"].text(),
      keyFile: tls["key_file"].text(), skipsVerification: tls["insecure_skip_verify"].flag())
    guard (server.certificateFile == nil) == (server.keyFile == nil) else {
      throw tls.failure("needs cert_file and key_file together")
    }
    return server
  }
}

/// A value of the file that knows its place, for messages. An absent one is `null`.
private struct Setting {
  private let file: String
  private var path: [String] = []
  private var value: JSONValue

  init(_ text: Bytes, file: String) throws(ImageError) {
    self.file = file
    do {
      value = try YAMLDocument.documents(in: text).first?.value ?? .null
    } catch {
      throw .settings(file: file, reason: error.description)
    }
  }

  subscript(key: String) -> Setting {
    var member = self
    member.path.append(key)
    member.value = value[key] ?? .null
    return member
  }

  func failure(_ reason: String) -> ImageError {
    .settings(file: file, reason: "\(path.isEmpty ? "it" : path.joined(separator: ".")) \(reason)")
  }

  func read<Value>(_ kind: String, _ convert: (JSONValue) -> Value?) throws(ImageError) -> Value? {
    if value.isNull { return nil }
    guard let converted = convert(value) else { throw failure("must be \(kind)") }
    return converted
  }

  func text() throws(ImageError) -> String? { try read("a text", \.string) }

  func flag() throws(ImageError) -> Bool { try read("true or false", \.bool) ?? false }

  func keys() throws(ImageError) -> [String] {
    try read("a mapping", \.object)?.members.map(\.name) ?? []
  }

  func allow(_ known: String...) throws(ImageError) {
    guard let key = try keys().first(where: { !known.contains($0) }) else { return }
    throw self[key].failure("is not supported; known here: \(known.joined(separator: ", "))")
  }
}
