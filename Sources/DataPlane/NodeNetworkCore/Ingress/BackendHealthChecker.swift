public import Base
public import Objects
public import NetworkModel

/// Decides which of haproxy's backends are tested, and which are unreachable.
///
/// A backend is tested only after haproxy has failed to connect to it, and until a test succeeds.
/// Applications that work therefore get no extra connections.
public struct BackendHealthChecker: Sendable {
  /// haproxy's count of failed connections, by the name of the backend.
  private var errors: [String: Int] = [:]
  private var failures: [IngressRoute.Backend: Failure] = [:]

  private struct Failure: Sendable {
    var count: Int
    var endpoint: IPEndpoint
    var reason: String
  }

  /// haproxy responds to this command with one line for each backend.
  public static let command = "show stat -1 2 -1"
  private static let (failuresMin, backendsMax, endpointsMax) = (3, 32, 3)

  public init() {}

  /// Returns the endpoints to test now. `statistics` is the response to `command`.
  public mutating func endpointsToCheck(statistics: String, endpoints: BackendEndpoints)
    -> [IngressRoute.Backend: [IPEndpoint]]
  {
    let earlier = exchange(&errors, with: [:])
    for line in statistics.split(byte: "\n") {
      let columns = line.split(byte: ",", maxSplits: 17, omittingEmptySubsequences: false)
      guard columns.count > 17 else { continue }
      // These columns are `econ`, `wretr` and `wredis`.
      errors[String(columns[0])] = [13, 15, 16].reduce(0) { $0 &+ (Int(columns[$1]) ?? 0) }
    }
    // Compare the counts for any change, because a reload resets them.
    let suspects = endpoints.filter { backend, servers in
      let count = errors[backend.name] ?? 0
      return !servers.isEmpty
        && (failures[backend] != nil || count > 0 && count != earlier[backend.name])
    }
    let selected = suspects.sorted { $0.key.name < $1.key.name }.prefix(Self.backendsMax)
    return Dictionary(
      uniqueKeysWithValues: selected.map {
        ($0.key, Array($0.value.keys.sorted().prefix(Self.endpointsMax)))
      })
  }

  /// Records the connection tests. Each endpoint is paired with its error, or nil if it connected.
  public mutating func recordResults(_ results: [IngressRoute.Backend: [(IPEndpoint, String?)]]) {
    let earlier = exchange(&failures, with: [:])
    for (backend, tests) in results where tests.allSatisfy({ $1 != nil }) {
      guard case (let endpoint, let reason?)? = tests.first else { continue }
      failures[backend] = Failure(
        count: (earlier[backend]?.count ?? 0) + 1, endpoint: endpoint, reason: reason)
    }
  }

  public func unreachableBackendProblems(nodeOf: (ServiceName, IPAddress) -> String?)
    -> [OperationalProblem]
  {
    failures.filter { $1.count >= Self.failuresMin }.map { backend, failure in
      let service = backend.service
      let node = nodeOf(service, failure.endpoint.address).map { " on \($0)" } ?? ""
      return OperationalProblem(
        .ingressBackend,
        subject: OperationalProblem.objectSubject(
          "service", namespace: service.namespace, name: service.name),
        "the Ingress proxy cannot connect to the ready endpoints of the Service \(service), such "
          + "as \(failure.endpoint)\(node): \(failure.reason)",
        fix: "check that the pods listen on that port, and that no NetworkPolicy or firewall rule"
          + "\(node) blocks it")
    }.sorted { $0.message < $1.message }
  }
}
