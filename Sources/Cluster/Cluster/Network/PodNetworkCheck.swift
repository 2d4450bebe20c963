import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent
import NodeAgentCore

/// Tests the pod network of this host with real packets between two temporary pods, which are on
/// its first and its last node. Its methods block.
final class PodNetworkCheck {
  /// The connections to test, in order.
  private(set) var probes: [() throws -> Void] = []
  private let directory: ClusterDirectory
  private let lock: FileDescriptor
  private var networks: [(site: ClusterNetwork.NodeNetworkNamespace, pods: TestPodNetwork)] = []

  init(in directory: ClusterDirectory) throws {
    self.directory = directory
    lock = try Files.acquireLock(directory.run + "/network-check.lock")
  }

  /// Removes the routes and rules that an interrupted check has left in the host's namespace.
  static func removeLeftovers(in directory: ClusterDirectory) throws {
    try TestPodNetwork(NetworkSettings(), directory: directory.run + "/network-check-0")
      .removeAllPods()
    try NetworkCheckPods.removeLinks()
  }

  /// Creates the pods and the probes, and returns the message for the case that all succeed.
  func prepare(_ first: NetworkTestRound, _ last: NetworkTestRound, hosts: [String]) throws
    -> String
  {
    let ends = try [first, last].map { (node: $0.node, pod: try addPod(on: $0)) }
    let (plan, api) = (first.plan, first.apiService)
    // Otherwise, a failure to reach the API would not indicate a pod network problem.
    let testsAPI =
      !plan.apiServers.isEmpty
      || plan.otherServers(with: .controlPlane).contains {
        (try? TestPod.connectFromHost(to: IPEndpoint($0.address, port: HostMembership.apiPort)))
          != nil
      }
    for (client, server, hosts) in [(ends[0], ends[1], hosts), (ends[1], ends[0], [])] {
      func probe(_ action: String, fix: String? = nil, _ send: @escaping () throws -> Void) {
        probes.append {
          do { try send() } catch {
            throw CommandError(
              "the pod network does not work: a test pod on \(client.node) cannot \(action): "
                + error.probeFailure, advice: fix ?? plan.firewallAdvice)
          }
        }
      }
      for address in server.pod.addresses {
        probe("connect to another test pod (\(address)) on \(server.node)") {
          try client.pod.connect(to: server.pod, at: address)
        }
      }
      probe("reach the cluster DNS server (\(first.nameServer))") {
        try first.queryDNS(from: client.pod)
      }
      // Test other hosts first. The API server may be on one of them, so a failure to reach them
      // would explain a failure to reach the API.
      for host in hosts {
        guard let pods = first.peers[host]?.pods else { continue }
        let fix = first.peerFix.replacing(bytes: "\n", with: "; ")
        probe("connect to a pod on \(host), although that host responds", fix: fix) {
          let address = NetworkCheckPods.serverAddress(in: pods)
          _ = try NetworkCheckPods.requestIngressPorts(address, from: client.pod)
        }
      }
      guard testsAPI else { continue }
      probe("connect to the Service \"kubernetes\" (\(api))") { try client.pod.connect(to: api) }
    }
    let reached = "a test pod reached another pod" + (hosts.isEmpty ? "" : ", pods on other hosts")
    return testsAPI
      ? reached + ", DNS and the API"
      : reached + " and DNS; the API was not tested: this host cannot connect to any API server"
  }

  func removePods() throws {
    for (site, pods) in networks { try site.enter { try pods.removeAllPods() } }
  }

  private func addPod(on round: NetworkTestRound) throws -> TestPod {
    do {
      if let (site, pods) = networks.last, site.index == round.site.index {
        return try site.enter { try pods.addPod() }
      }
      // Use the upper half of the range. After a restart, NetworkPolicies may still apply to the
      // old addresses of pods, which are usually in the lower half.
      var settings = round.settings
      let range = settings.podRange
      settings.podRange = range.subnet(1, prefixLength: range.prefixLength + 1) ?? range
      let path = "\(directory.run)/network-check-\(round.site.index)"
      try round.site.enter { try TestPodNetwork(settings, directory: path).removeAllPods() }
      let pods = TestPodNetwork(settings, directory: path)
      networks.append((round.site, pods))
      return try round.site.enter { try pods.addPod() }
    } catch let failure as HostOperationError {
      throw CommandError(
        "cannot create a test pod to check the pod network: \(failure)",
        advice: "fix the error, then run 'keelson up'")
    }
  }
}

extension ClusterPlan {
  fileprivate var firewallAdvice: String {
    guard network.addsFirewallRules else {
      return "run 'keelson up --firewall-rules on', or allow the cluster's traffic in the host "
        + "firewall as described in 'keelson help firewalls'"
    }
    if let chains = try? NFTablesReader.unmanagedDropChains(), !chains.isEmpty {
      return "accept the cluster's traffic in these nftables chains, which drop packets by "
        + "default: \(chains.joined(separator: ", ")); see 'keelson help firewalls'"
    }
    let scope = membership == nil ? "" : " on this host and on the control plane hosts"
    return "look for firewall rules that drop the packets with 'nft list ruleset' and "
      + "'iptables-save'\(scope), and see 'keelson help firewalls' and 'keelson help host-networks'"
  }
}
