public import Base
public import NetworkModel
import Objects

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

  func section(with endpoints: [IPEndpoint: Int]) -> String {
    let servers = endpoints.sorted(by: <).map { "\n  server \(definition(of: $0, weight: $1))" }
    return "backend \(name)" + servers.joined()
  }

  /// New servers come first, so that the backend is never empty in between. haproxy refuses to
  /// delete a server that has connections; that one stays disabled until a later change.
  public func commands(from listing: String, to endpoints: [IPEndpoint: Int]) -> [String] {
    var present = Self.servers(in: listing)
    var commands: [String] = []
    for (endpoint, weight) in endpoints.sorted(by: <) {
      let server = Self.name(of: endpoint)
      let state = present.removeValue(forKey: server)
      if state == nil {
        commands.append("add server \(name)/\(definition(of: endpoint, weight: weight))")
      } else if state?.weight != weight {
        commands.append("set weight \(name)/\(server) \(weight)")
      }
      if state?.isEnabled != true { commands.append("enable server \(name)/\(server)") }
    }
    for server in present.keys.sorted() {
      commands += ["disable server \(name)/\(server)", "del server \(name)/\(server)"]
    }
    return commands
  }

  /// Tells whether exactly these endpoints get requests, by these weights.
  public static func shows(_ endpoints: [IPEndpoint: Int], in listing: String) -> Bool {
    let enabled = servers(in: listing).filter(\.value.isEnabled)
    return enabled.count == endpoints.count
      && endpoints.allSatisfy { enabled[name(of: $0)]?.weight == $1 }
  }

  /// The fourth column has a server's name, the seventh the reasons for which it is in maintenance,
  /// and the eighth its weight.
  private static func servers(in listing: String) -> [String: (isEnabled: Bool, weight: Int?)] {
    let rows = listing.split(byte: "\n").map { $0.split(byte: " ") }
      .filter { $0.count > 7 && Int($0[0]) != nil }
    return rows.reduce(into: [:]) { $0[String($1[3])] = ($1[6] == "0", Int($1[7])) }
  }

  private static func name(of endpoint: IPEndpoint) -> String {
    "\(endpoint.address)_\(endpoint.port)"
  }

  private func definition(of endpoint: IPEndpoint, weight: Int) -> String {
    let options =
      switch backend.scheme {
      case .http: ""
      case .h2c: " proto h2"
      }
    // A server that is added by a command lacks these defaults, and would reuse no connection.
    let pooling = "pool-max-conn -1 pool-purge-delay 5s"
    return "\(Self.name(of: endpoint)) \(endpoint) weight \(weight) \(pooling)\(options)"
  }
}
