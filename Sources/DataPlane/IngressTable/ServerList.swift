public import IP
public import IngressRecords
import NetworkRecords

/// Spells the servers of one backend for haproxy: in its configuration, and in the commands that
/// change them while it runs (management.txt, section 9.3).
public struct ServerList {
  let backend: IngressRoute.Backend

  public init(_ backend: IngressRoute.Backend) {
    self.backend = backend
  }

  var name: String {
    "\(backend.service.namespace)_\(backend.service.name)_\(backend.port)_\(backend.scheme)"
  }

  /// haproxy answers this command with the `listing` that the functions below take.
  public var question: String { "show servers state \(name)" }

  func section(with endpoints: Set<IPEndpoint>) -> String {
    "backend \(name)" + endpoints.sorted().map { "\n  server \(definition(of: $0))" }.joined()
  }

  /// New servers come first, so that the backend is never empty in between. haproxy refuses to
  /// delete a server that has connections; that one stays disabled until a later change.
  public func commands(from listing: String, to endpoints: Set<IPEndpoint>) -> [String] {
    var isEnabled = Self.servers(in: listing)
    var commands: [String] = []
    for endpoint in endpoints.sorted() {
      let state = isEnabled.removeValue(forKey: Self.name(of: endpoint))
      if state == nil { commands.append("add server \(name)/\(definition(of: endpoint))") }
      if state != true { commands.append("enable server \(name)/\(Self.name(of: endpoint))") }
    }
    for server in isEnabled.keys.sorted() {
      commands += ["disable server \(name)/\(server)", "del server \(name)/\(server)"]
    }
    return commands
  }

  /// Tells whether exactly these endpoints get requests.
  public static func shows(_ endpoints: Set<IPEndpoint>, in listing: String) -> Bool {
    Set(servers(in: listing).filter(\.value).keys) == Set(endpoints.map(name))
  }

  /// Returns for each server whether it is enabled. The fourth column has its name, and the seventh
  /// the reasons for which it is in maintenance.
  private static func servers(in listing: String) -> [String: Bool] {
    let rows = listing.split(separator: "\n").map { $0.split(separator: " ") }
      .filter { $0.count > 6 && Int($0[0]) != nil }
    return Dictionary(rows.map { (String($0[3]), $0[6] == "0") }) { first, _ in first }
  }

  private static func name(of endpoint: IPEndpoint) -> String {
    "\(endpoint.address)_\(endpoint.port)"
  }

  private func definition(of endpoint: IPEndpoint) -> String {
    let options =
      switch backend.scheme {
      case .http: ""
      case .h2c: " proto h2"
      }
    // A server that is added by a command lacks these defaults, and would reuse no connection.
    return "\(Self.name(of: endpoint)) \(endpoint) pool-max-conn -1 pool-purge-delay 5s\(options)"
  }
}
