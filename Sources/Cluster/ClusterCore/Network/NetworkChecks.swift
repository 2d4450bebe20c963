public import Base

/// Decides which connections a node tests in each round, and which failures are problems.
///
/// A round tests the node itself and at most three others, whatever the size of the cluster: its
/// two successors by name, so that two nodes test every node, and one of the others in rotation.
public struct NetworkChecks: Sendable {
  private let node: String
  private var failures: [Check: Failure] = [:]
  /// The Ingress port checks that have succeeded. Only these can be reported as failing, because a
  /// firewall may admit only external clients to such a port.
  private var workingPorts: Set<Check> = []
  private var rotation = 0

  public enum Check: Hashable, Sendable {
    case podToPod, hostToPod, dns, service
    case podToPeer(String), hostToPeer(String)
    case ingress(node: String, port: UInt16)

    var peer: String? {
      switch self {
      case .podToPod, .hostToPod, .dns, .service: nil
      case .podToPeer(let name), .hostToPeer(let name), .ingress(let name, _): name
      }
    }
  }

  private struct Failure: Sendable {
    let since: Instant
    var count: Int
    var reason: String
  }

  /// A problem is reported only after this many failures that last at least this long, so that
  /// restarts and lost packets are ignored.
  private static let (failuresMin, failureDurationMin) = (3, Duration.seconds(20))

  public init(node: String) {
    self.node = node
  }

  public var interval: Duration { failures.isEmpty ? .seconds(10) : .seconds(3) }

  /// Selects other nodes for the next round. A node stays selected while its checks fail.
  public mutating func peersToTest(among nodes: [String]) -> [String] {
    let sorted = nodes.sorted()
    let ring = sorted.filter { $0 > node } + sorted.filter { $0 < node }
    guard ring.count > 3 else { return ring }
    let rest = Array(ring.dropFirst(2))
    let failing = Set(failures.keys.compactMap(\.peer))
    rotation = (rotation + 1) % rest.count
    let stuck = rest.first(where: failing.contains)
    return ring.prefix(2) + [stuck ?? rest[rotation]]
  }

  /// Each result is the reason for the failure, or nil on success.
  public mutating func record(_ results: [Check: String?], at now: Instant) {
    let earlier = exchange(&failures, with: [:])
    for (check, reason) in results {
      guard let reason else {
        if case .ingress = check { workingPorts.insert(check) }
        continue
      }
      if case .ingress = check, !workingPorts.contains(check) { continue }
      var failure = earlier[check] ?? Failure(since: now, count: 0, reason: reason)
      (failure.count, failure.reason) = (failure.count + 1, reason)
      failures[check] = failure
    }
  }

  /// `peerFix` is the advice for a pod network that works only within each node.
  public func problems(at now: Instant, peerFix: String) -> [OperationalProblem] {
    failures.filter { $1.count >= Self.failuresMin && now - $1.since >= Self.failureDurationMin }
      .map { problem($0, reason: $1.reason, peerFix: peerFix) }
      .sorted { $0.message < $1.message }
  }

  private func problem(_ check: Check, reason: String, peerFix: String) -> OperationalProblem {
    let pods = "the pods of \(node)"
    let (kind, fault): (OperationalProblem.Kind, String) =
      switch check {
      case .podToPod: (.podNetwork, "\(pods) cannot reach each other")
      case .hostToPod: (.podNetwork, "\(node) cannot reach its own pods")
      case .dns: (.clusterDNS, "\(pods) cannot reach the cluster DNS")
      case .service: (.service, "\(pods) cannot reach the Service \"kubernetes\"")
      case .podToPeer(let peer): (.peerNetwork, "\(pods) cannot reach the pods of \(peer)")
      case .hostToPeer(let peer): (.peerNetwork, "\(node) cannot reach the pods of \(peer)")
      case .ingress(let peer, let port):
        (.peerIngress, "the Ingress port \(port) of \(peer) is no longer reachable from \(node)")
      }
    let localFix =
      "check 'nft list ruleset', 'iptables-save', 'ip rule' and 'ip route' on that host; see "
      + "'keelson help host-networks'"
    let peer = check.peer ?? ""
    let portFix =
      "open the port in the firewalls of \(peer)\nif you closed it on purpose, run "
      + "'keelson up --restart' on each node that reports it"
    let fix = kind == .peerIngress ? portFix : kind == .peerNetwork ? peerFix : localFix
    return OperationalProblem(kind, subject: peer, "\(fault): \(reason)", fix: fix)
  }
}
