import Base
import ClusterCore
import CommandKit
import Daemons
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

/// Tests the pod network of this host with real packets from two temporary network namespaces.
struct PodNetworkCheck {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  /// Whether the pods of other hosts are tested too. This is off during a start, which must not
  /// fail because of other hosts.
  var includesOtherHosts = false

  private struct Probe {
    /// Completes the sentence "a test pod cannot ...".
    let action: String
    var fix: String?
    let run: () throws -> Void
  }

  /// The check fails only after this many attempts, however slow the host is.
  private static let attemptsMin = 3

  private static func workDirectory(_ directory: ClusterDirectory, site index: Int) -> String {
    "\(directory.run)/network-check-\(index)"
  }

  /// Removes the routes and rules that an interrupted check has left in the host's namespace.
  static func removeLeftovers(in directory: ClusterDirectory) throws {
    try TestPodNetwork(NetworkSettings(), directory: workDirectory(directory, site: 0))
      .removeAllPods()
    try NetworkCheckPods.removeLinks()
  }

  /// Returns a description of the result, or nil if the host has no pod network. Throws if a
  /// connection still fails after `timeout`.
  func run(timeout: Duration) async throws -> String? {
    guard let network = plan.activeNetwork(in: directory),
      let first = network.networkNamespaces.first,
      let last = network.networkNamespaces.last
    else { return nil }
    if plan.nodeSettings.usesCNIPlugins { return "not tested, because CNI plugins provide it" }
    let lock = try Files.acquireLock(directory.run + "/network-check.lock")
    defer { extendLifetime(lock) }
    var networks: [Int: TestPodNetwork] = [:]
    let result: Result<String, any Error>
    do {
      var pods: [(pod: TestPod, node: String)] = []
      for site in [first, last] {
        let testNetwork = try networks[site.index] ?? makeNetwork(at: site)
        networks[site.index] = testNetwork
        pods.append((try withNetworkNamespace(site) { try testNetwork.addPod() }, site.nodes[0]))
      }
      result = .success(try await testConnectivity(pods, in: network, timeout: timeout))
    } catch let failure as HostOperationError {
      result = .failure(
        CommandError(
          "cannot create a test pod to check the pod network: \(failure)",
          advice: "fix the error, then run 'keelson up'"))
    } catch {
      result = .failure(error)
    }
    for site in network.networkNamespaces {
      try withNetworkNamespace(site) { try networks[site.index]?.removeAllPods() }
    }
    return try result.get()
  }

  private func makeNetwork(at site: ClusterNetwork.NodeNetworkNamespace) throws -> TestPodNetwork {
    let command =
      try plan.table(in: directory)[site.nodes[0]]?.command ?? []
    let flags = AgentFlags(values: try AgentFlags.declared.parse(Array(command.dropFirst(2))))
    var settings = try flags.networkSettings()
    // Use the upper half of the range. After a restart, NetworkPolicies may still apply to the old
    // addresses of pods, which are usually in the lower half.
    let range = settings.podRange
    settings.podRange = range.subnet(1, prefixLength: range.prefixLength + 1) ?? range
    let path = Self.workDirectory(directory, site: site.index)
    try withNetworkNamespace(site) { try TestPodNetwork(settings, directory: path).removeAllPods() }
    return TestPodNetwork(settings, directory: path)
  }

  private func withNetworkNamespace<Value>(
    _ site: ClusterNetwork.NodeNetworkNamespace, _ body: () throws -> Value
  ) throws -> Value {
    guard let namespace = site.namespace else { return try body() }
    return try Namespaces.withNamespace(network: namespace) { Result(catching: body) }.get()
  }

  private func testConnectivity(
    _ pods: [(pod: TestPod, node: String)], in network: ClusterNetwork, timeout: Duration
  ) async throws -> String {
    let api = IPEndpoint(plan.serviceRanges[0].first.advanced(by: 1), port: 443)
    let apiSkipReason = reasonToSkipAPI()
    var remote = try await otherHostProbes(from: pods[0].pod)
    let pod = remote.isEmpty ? "another pod" : "another pod, pods on other hosts"
    for (client, server) in [(pods[0], pods[1]), (pods[1], pods[0])] {
      var probes = server.pod.addresses.map { address in
        Probe(action: "connect to another test pod (\(address)) on \(server.node)") {
          try client.pod.connect(to: server.pod, at: address)
        }
      }
      probes.append(
        Probe(action: "reach the cluster DNS server (\(network.nameServer))") {
          try client.pod.sendDNSQuery(api.address.reverseName, at: network.nameServer)
        })
      // Test other hosts first. The API server may be on one of them, so a failure to reach them
      // would explain a failure to reach the API.
      probes += exchange(&remote, with: [])
      if apiSkipReason == nil {
        probes.append(
          Probe(action: "connect to the Service \"kubernetes\" (\(api))") {
            try client.pod.connect(to: api)
          })
      }
      for probe in probes { try await requireSuccess(probe, on: client.node, timeout: timeout) }
    }
    return apiSkipReason.map { "a test pod reached \(pod) and DNS; the API was not tested: \($0)" }
      ?? "a test pod reached \(pod), DNS and the API"
  }

  /// Returns probes for up to three other hosts that respond to a health request and have test
  /// pods.
  private func otherHostProbes(from pod: TestPod) async throws -> [Probe] {
    guard includesOtherHosts,
      let round = try NetworkTestRound.makeRounds(of: plan, in: directory).first
    else { return [] }
    let hosts = try plan.otherHosts(in: directory).filter { $0.roles.contains(.node) }.prefix(3)
    let observed = try await Array(hosts).concurrentMap { [plan, directory, loop] in
      await HealthEndpoint(directory: directory, loop: loop).fetchHealth($0, plan: plan)
    }
    return observed.filter { $0.report?.hasTestPods == true }.compactMap { host in
      round.peers[host.name].map { peer in
        Probe(
          action: "connect to a pod on \(host.name), although that host responds",
          fix: round.peerFix.split(byte: "\n").joined(separator: "; ")
        ) { _ = try NetworkCheckPods.requestIngressPorts(peer.testPod, from: pod) }
      }
    }
  }

  /// Returns the reason why an API failure would not indicate a pod network problem, or nil.
  private func reasonToSkipAPI() -> String? {
    guard plan.apiServers.isEmpty else { return nil }
    let servers = plan.otherServers(with: .controlPlane)
    let isReachable = servers.contains { host in
      (try? TestPod.connectFromHost(to: IPEndpoint(host.address, port: HostMembership.apiPort)))
        != nil
    }
    return isReachable ? nil : "this host cannot connect to any API server"
  }

  /// Repeats a failing probe, because the proxies may not have the newest routes and endpoints yet.
  private func requireSuccess(_ probe: Probe, on node: String, timeout: Duration) async throws {
    let deadline = Machine.now() + timeout
    for attempt in 1... {
      guard case .failure(let error) = Result(catching: probe.run) else { return }
      if attempt >= Self.attemptsMin, Machine.now() >= deadline {
        let reason = (error as? Errno)?.description.lowercased() ?? "\(error)"
        throw CommandError(
          "the pod network does not work: a test pod on \(node) cannot \(probe.action): \(reason)",
          advice: probe.fix ?? defaultFix)
      }
      try await loop.sleep(for: .milliseconds(min(25 * attempt, 500)))
    }
  }

  private var defaultFix: String {
    guard plan.network.addsFirewallRules else {
      return "run 'keelson up --firewall-rules on', or allow the cluster's traffic in the host "
        + "firewall as described in 'keelson help firewalls'"
    }
    if let chains = try? NFTablesReader.unmanagedDropChains(), !chains.isEmpty {
      return
        "accept the cluster's traffic in these nftables chains, which drop packets by default: "
        + chains.joined(separator: ", ") + "; see 'keelson help firewalls'"
    }
    let scope = plan.membership == nil ? "" : " on this host and on the control plane hosts"
    return "look for firewall rules that drop the packets with 'nft list ruleset' and "
      + "'iptables-save'\(scope), and see 'keelson help firewalls' and 'keelson help host-networks'"
  }
}
