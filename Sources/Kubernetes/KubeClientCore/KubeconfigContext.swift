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
  public let authority: PEM?
  public let certificate: PEM?
  public let key: PEM?
  public let token: String?

  /// PEM data in a kubeconfig, as a file path or as embedded text.
  public enum PEM: Equatable, Sendable {
    case file(String)
    case text(Bytes)
  }

  /// Parses the context `name`, or the current one. Relative paths are resolved against
  /// `directory`.
  ///
  /// Throws if an entry is missing or uses a connection method that only kubectl supports.
  public init(_ name: String?, in text: Bytes, directory: String) throws(APIFailure) {
    let config: JSONValue
    do {
      config = try YAMLDocument.documents(in: text).first?.value ?? .null
    } catch {
      throw APIFailure("invalid YAML: \(error)")
    }
    guard let name = name ?? config["current-context"]?.string, !name.isEmpty else {
      throw APIFailure("current-context is not set; select a context with --context")
    }
    let context = try Self.entry("context", name, in: config)
    let cluster = try Self.entry("cluster", context["cluster"]?.string ?? "", in: config)
    let user = try Self.entry("user", context["user"]?.string ?? "", in: config)
    try Self.rejectUnsupported(["insecure-skip-tls-verify", "proxy-url"], in: cluster)
    try Self.rejectUnsupported(["exec", "auth-provider", "username", "tokenFile", "as"], in: user)
    server = try Self.server(cluster["server"]?.string ?? "")
    serverName = cluster["tls-server-name"]?.string ?? server.host
    namespace = context["namespace"]?.string ?? "default"
    authority = try Self.pem("certificate-authority", in: cluster, directory: directory)
    certificate = try Self.pem("client-certificate", in: user, directory: directory)
    key = try Self.pem("client-key", in: user, directory: directory)
    token = user["token"]?.string?.filter { !$0.isWhitespace }
    guard (certificate == nil) == (key == nil) else {
      throw APIFailure("client-certificate and client-key must be set together")
    }
  }

  private static func entry(_ kind: String, _ name: String, in config: JSONValue)
    throws(APIFailure) -> JSONValue
  {
    let found = config[kind + "s"]?.array?.first { $0["name"]?.string == name }
    guard let entry = found?[kind] else { throw APIFailure("\(kind) \"\(name)\" not found") }
    return entry
  }

  private static func rejectUnsupported(_ fields: [String], in entry: JSONValue) throws(APIFailure)
  {
    let unset: [JSONValue] = [.null, false, ""]
    guard let field = fields.first(where: { !unset.contains(entry[$0] ?? .null) }) else { return }
    throw APIFailure(
      "the field \"\(field)\" is not supported; use a kubeconfig that has a "
        + "certificate-authority and either a client certificate or a token")
  }

  private static func server(_ text: String) throws(APIFailure) -> URL {
    let invalidURL = APIFailure("the server \"\(text)\" is not of the form https://HOST:PORT")
    guard let url = try? URL(text) else { throw invalidURL }
    guard url.scheme == "https", url.target == "/" else { throw invalidURL }
    return url
  }

  private static func pem(_ field: String, in entry: JSONValue, directory: String)
    throws(APIFailure) -> PEM?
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
