public import Base
public import HTTP
import JSON

/// One context of a kubeconfig: the API server's address and the client's credentials.
public struct KubeconfigContext: Equatable, Sendable {
  public let server: URL
  /// The name that the server's certificate must have.
  public let serverName: String
  public let namespace: String
  /// The CA certificates, or nil to use the system's.
  public let authority: PEMSource?
  public let certificate: PEMSource?
  public let key: PEMSource?
  public let token: String?

  /// PEM data in a kubeconfig, as a file path or as embedded text.
  public enum PEMSource: Equatable, Sendable {
    case file(String)
    case text(Bytes)
  }

  /// A kubeconfig's text, and the directory against which its relative paths are resolved.
  public typealias File = (text: Bytes, directory: String)

  /// Parses the context `name`, or the current one. The first file that has an entry defines it.
  ///
  /// Throws if an entry is missing or uses a connection method that only kubectl supports.
  public init(_ name: String?, in files: [File]) throws(APIFailure) {
    let configs = try Self.parse(files)
    guard let name = name ?? Self.currentName(in: configs) else {
      throw APIFailure("current-context is not set; select a context with --context")
    }
    let context = try Self.findEntry("context", name, in: configs).json
    let (cluster, clusterDirectory) = try Self.findEntry(
      "cluster", context["cluster"]?.string ?? "", in: configs)
    let (user, directory) = try Self.findEntry("user", context["user"]?.string ?? "", in: configs)
    try Self.rejectUnsupported(["insecure-skip-tls-verify", "proxy-url"], in: cluster)
    try Self.rejectUnsupported(["exec", "auth-provider", "username", "tokenFile", "as"], in: user)
    server = try Self.parseServerURL(cluster["server"]?.string ?? "")
    serverName = cluster["tls-server-name"]?.string ?? server.host
    namespace = context["namespace"]?.string?.nonEmpty ?? "default"
    authority = try Self.pemSource(
      "certificate-authority", in: cluster, directory: clusterDirectory)
    certificate = try Self.pemSource("client-certificate", in: user, directory: directory)
    key = try Self.pemSource("client-key", in: user, directory: directory)
    token = user["token"]?.string?.filter { !$0.isWhitespace }
    guard (certificate == nil) == (key == nil) else {
      throw APIFailure("client-certificate and client-key must be set together")
    }
  }

  /// Creates the context of a user whose certificate and key are in one place.
  public init(server: URL, authority: PEMSource, credentials: PEMSource) {
    self.server = server
    serverName = server.host
    namespace = "default"
    self.authority = authority
    certificate = credentials
    key = credentials
    token = nil
  }

  /// Returns the cluster of the context `name` or of the current one, without reading its user. Nil
  /// if there is no such context.
  public static func cluster(of name: String?, in files: [File]) throws(APIFailure) -> (
    name: String, authority: PEMSource?
  )? {
    let configs = try parse(files)
    guard let name = name ?? currentName(in: configs),
      let context = try? findEntry("context", name, in: configs).json
    else { return nil }
    let clusterName = context["cluster"]?.string ?? ""
    let (cluster, directory) = try findEntry("cluster", clusterName, in: configs)
    return (clusterName, try pemSource("certificate-authority", in: cluster, directory: directory))
  }

  private typealias Entry = (json: JSONValue, directory: String)

  private static func parse(_ files: [File]) throws(APIFailure) -> [Entry] {
    do {
      return try files.map {
        (try YAMLDocument.documents(in: $0.text).first?.value ?? .null, $0.directory)
      }
    } catch {
      throw APIFailure("invalid YAML: \(error)")
    }
  }

  private static func currentName(in configs: [Entry]) -> String? {
    configs.compactMap { $0.json["current-context"]?.string }.first { !$0.isEmpty }
  }

  private static func findEntry(_ kind: String, _ name: String, in configs: [Entry])
    throws(APIFailure) -> Entry
  {
    for config in configs {
      let found = config.json[kind + "s"]?.array?.first { $0["name"]?.string == name }
      if let entry = found?[kind] { return (entry, config.directory) }
    }
    throw APIFailure("\(kind) \"\(name)\" not found")
  }

  private static func rejectUnsupported(_ fields: [String], in entry: JSONValue) throws(APIFailure)
  {
    let unset: [JSONValue] = [.null, false, ""]
    guard let field = fields.first(where: { !unset.contains(entry[$0] ?? .null) }) else { return }
    throw APIFailure(
      "the field \"\(field)\" is not supported; use a kubeconfig that has a "
        + "certificate-authority and either a client certificate or a token")
  }

  private static func parseServerURL(_ text: String) throws(APIFailure) -> URL {
    if let url = try? URL(text), url.scheme == "https", url.target == "/" { return url }
    throw APIFailure("the server \"\(text)\" is not of the form https://HOST:PORT")
  }

  private static func pemSource(_ field: String, in entry: JSONValue, directory: String)
    throws(APIFailure) -> PEMSource?
  {
    if let data = entry[field + "-data"]?.string, !data.isEmpty {
      guard let text = Base64.decode(data.filter { !$0.isWhitespace }) else {
        throw APIFailure("\(field)-data is not valid base64")
      }
      return .text(text)
    }
    guard let path = entry[field]?.string, !path.isEmpty else { return nil }
    return .file(path.hasPrefix(bytes: "/") ? path : "\(directory)/\(path)")
  }
}
