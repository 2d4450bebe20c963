public import Base
import NetworkModel
import Objects

/// Describes the servers of one backend for haproxy: in its configuration, and in the commands that
/// change them while it runs (management.txt, section 9.3).
public struct HAProxyServerList {
  let backend: IngressRoute.Backend
  let settings: IngressPolicy.UpstreamSettings
  let authorityFile: String?
  let clientFile: String?
  /// Whether a route to the backend limits the duration of its responses.
  let hasDeadline: Bool

  var name: String { backend.name }

  /// The command whose response is the `listing` parameter of the methods below.
  public var listCommand: String { "show servers state \(name)" }

  func backendSection(with endpoints: [IPEndpoint: Int]) -> String {
    var lines =
      backend.scheme == .tcp
      ? ["backend \(name) from connections"] : ["backend \(name) from services"] + retryLines
    if let seconds = settings.connectSeconds { lines.append("timeout connect \(seconds)s") }
    if settings.limitsBody { lines.append("filter lua.body_limit") }
    if hasDeadline { lines.append("filter lua.deadline") }
    guard backend.externalHost.isEmpty else {
      return (lines + externalServerLines).joined(separator: "\n  ")
    }
    if settings.hashesKey { lines += ["balance hash var(txn.hash_key)", "hash-type consistent"] }
    if settings.isSticky {
      lines.append("use-server %[var(txn.server)] if { var(txn.server) -m found }")
    }
    lines += sortedUniqueEndpoints(endpoints).map {
      "server \(serverDefinition(of: $0, weight: $1))"
    }
    return lines.joined(separator: "\n  ")
  }

  private var retryLines: [String] {
    guard let policy = settings.retries else {
      return ["http-request disable-l7-retry if !METH_GET"]
    }
    let names: KeyValuePairs<RetryPolicy.Condition, String> = [
      .error: "conn-failure empty-response", .timeout: "conn-failure response-timeout",
      .invalidHeader: "junk-response",
    ]
    var events = names.filter { policy.conditions.contains($0.key) }.map(\.value)
    events += policy.statuses.map { String($0) }
    var lines = [
      "retries \(events.isEmpty ? 0 : policy.tries - 1)",
      "retry-on \(events.isEmpty ? "none" : events.joined(separator: " "))",
      // If no endpoint accepts the connection, haproxy responds with 503, and nginx with 502.
      "http-error status 503", "http-response set-var(txn.has_response) bool(true)",
      "acl has_response var(txn.has_response) -m found",
      "http-after-response set-status 502 if { status 503 } { nbsrv gt 0 } !has_response",
    ]
    if !policy.conditions.contains(.nonIdempotent) {
      lines.append("http-request disable-l7-retry if { method,upper -m str POST LOCK PATCH }")
    }
    return lines
  }

  /// The rules and the server that forward requests to the host of an ExternalName Service.
  private var externalServerLines: [String] {
    [
      "http-request set-header Keelson-Hops %[var(txn.hops),add(1)]",
      "http-request set-header Keelson-Subrequest true if { var(txn.is_subrequest) -m found }",
      "http-request set-var(txn.external_host) str(\(backend.externalHost))",
      "http-request set-var(txn.port) int(\(backend.port))",
      HAProxyFiles.externalDestination, "no option redispatch",
      "server external 0.0.0.0:0\(protocolOptions)",
    ]
  }

  /// Returns the commands that update the servers. New servers are added first, so that the backend
  /// is never empty. haproxy does not delete a server that has connections; it stays disabled until
  /// a later change.
  public func updateCommands(from listing: String, to endpoints: [IPEndpoint: Int]) -> [String] {
    var existing = Self.parseServers(in: listing)
    var commands: [String] = []
    for (endpoint, weight) in sortedUniqueEndpoints(endpoints) {
      let server = serverName(of: endpoint)
      let state = existing.removeValue(forKey: server)
      if state == nil {
        commands.append("add server \(name)/\(serverDefinition(of: endpoint, weight: weight))")
      } else if state?.weight != weight {
        commands.append("set weight \(name)/\(server) \(weight)")
      }
      if state?.isEnabled != true { commands.append("enable server \(name)/\(server)") }
    }
    for server in existing.keys.sorted() {
      commands += ["disable server \(name)/\(server)", "del server \(name)/\(server)"]
    }
    return commands
  }

  /// Returns whether exactly these endpoints are enabled in the listing, with these weights.
  public func matches(_ endpoints: [IPEndpoint: Int], in listing: String) -> Bool {
    let enabled = Self.parseServers(in: listing).filter(\.value.isEnabled)
    let endpoints = sortedUniqueEndpoints(endpoints)
    return enabled.count == endpoints.count
      && endpoints.allSatisfy { enabled[serverName(of: $0)]?.weight == $1 }
  }

  /// Parses the output of `show servers state`. Column 4 is a server's name, column 7 its
  /// maintenance flags, and column 8 its weight.
  private static func parseServers(in listing: String) -> [String: (isEnabled: Bool, weight: Int?)]
  {
    let rows = listing.split(byte: "\n").map { $0.split(byte: " ") }
      .filter { $0.count > 7 && Int($0[0]) != nil }
    return rows.reduce(into: [:]) { $0[String($1[3])] = ($1[6] == "0", Int($1[7])) }
  }

  /// Returns the name of an endpoint's server. With session affinity, the name is a hash, because
  /// clients see it as the cookie's value.
  private func serverName(of endpoint: IPEndpoint) -> String {
    let plain = "\(endpoint.address)_\(endpoint.port)"
    guard settings.isSticky else { return plain }
    var random = PRNG(seed: UInt64(CRC32C.checksum(Bytes(name + plain))))
    return Hex.zeroPadded(random.next())
  }

  /// Sorts the endpoints, and drops hash collisions, which would keep haproxy from starting.
  private func sortedUniqueEndpoints(_ endpoints: [IPEndpoint: Int]) -> [(
    key: IPEndpoint, value: Int
  )] {
    var (names, ids) = (Set<String>(), Set<UInt32>())
    return endpoints.sorted(by: <).filter {
      names.insert(serverName(of: $0.key)).inserted
        && (!settings.hashesKey || ids.insert(Self.serverID(of: $0.key)).inserted)
    }
  }

  /// Returns the number that places a server on the hash ring. It depends only on the endpoint, so
  /// that all nodes agree, also after a reload. haproxy uses its lower 20 bits.
  private static func serverID(of endpoint: IPEndpoint) -> UInt32 {
    CRC32C.checksum(Bytes("\(endpoint)")) % 1_000_000 + 1
  }

  private var protocolOptions: String {
    let verification = authorityFile.map { "required ca-file \($0)" } ?? "none"
    let tls =
      " ssl sni var(txn.sni) verify \(verification)" + (clientFile.map { " crt \($0)" } ?? "")
    return switch backend.scheme {
    case .http, .tcp: ""
    case .h2c: " proto h2"
    case .https: tls
    case .h2: tls + " alpn h2"
    }
  }

  private func serverDefinition(of endpoint: IPEndpoint, weight: Int) -> String {
    // A server that is added by a command lacks these defaults, and would reuse no connection.
    let pooling = "pool-max-conn -1 pool-purge-delay 5s"
    let options = protocolOptions + (settings.hashesKey ? " id \(Self.serverID(of: endpoint))" : "")
    return "\(serverName(of: endpoint)) \(endpoint) weight \(weight) \(pooling)\(options)"
  }
}

extension IngressRoute.Backend {
  /// The name in haproxy's configuration.
  var name: String {
    let name = "\(service.namespace)_\(service.name)_\(port)_\(scheme)"
    guard ownerNamespace.isEmpty, externalHost.isEmpty else {
      return "\(name)_\(owner)_\(ownerNamespace)_\(externalHost)"
    }
    return name + (owner.isEmpty ? "" : "_\(owner)")
  }
}
