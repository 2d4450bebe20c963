import Base
import CommandKit
import Daemons
import Linux
import NodeAgent
import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

/// Decides whether a cluster gets a network, and creates it. A cluster that cannot have one still
/// starts, with all its nodes in the host's namespace.
struct NetworkPlanner {
  let directory: ClusterDirectory
  let options: ClusterOptions
  let earlier: ClusterPlan?
  let steps: StepPrinter

  /// The pod range of a second cluster on the same host: 10.245.0.0/16.
  private static let secondClusterRange = IPv4Range(
    IPv4Address(bits: 0x0AF5_0000), prefixLength: 16)

  /// Updates the plan and creates the network. `record` saves the plan, and is called before the
  /// kernel changes, so that `down` can clean up everything.
  func setUp(_ plan: inout ClusterPlan, record: (ClusterPlan) throws -> Void) throws {
    options.network.apply(to: &plan.network)
    try BalancerFlags.checkPool(of: plan)
    try plan.checkRoutingFamilies()
    guard plan.membership == nil else {
      try checkProxySettings(of: plan)
      return try record(plan)
    }
    if let earlier, try earlier.activeNetwork(in: directory)?.exists() == true {
      try checkChanges(from: earlier, to: plan)
      try checkProxySettings(of: plan)
      try record(plan)
      return try createNetwork(plan)
    }
    plan.network.isOn = false
    if let reason = try unavailabilityReason(of: &plan) {
      return try continueWithoutNetwork(plan, because: reason, record)
    }
    try checkProxySettings(of: plan)
    var connected = plan
    connected.network.isOn = true
    connected.network.hostNodeCount =
      plan.network.hostNodeCount ?? max(1, (earlier?.inactive?.nodes ?? earlier?.nodes ?? []).count)
    try record(connected)
    do throws(HostOperationError) {
      try createNetwork(connected)
      plan = connected
    } catch {
      try ClusterNetwork(connected, directory: directory).remove()
      try continueWithoutNetwork(plan, because: error.message, record)
    }
  }

  private func createNetwork(_ plan: ClusterPlan) throws(HostOperationError) {
    let network = ClusterNetwork(plan, directory: directory)
    try network.create()
    steps.printStep("network", network.summary)
  }

  private func continueWithoutNetwork(
    _ plan: ClusterPlan, because reason: String, _ record: (ClusterPlan) throws -> Void
  ) throws {
    try record(plan)
    steps.printStep("network", "none (Services and DNS are disabled): \(reason)")
  }

  private func checkChanges(from earlier: ClusterPlan, to plan: ClusterPlan) throws {
    let changes = [
      ("--dual-stack", plan.serviceRanges != earlier.serviceRanges),
      ("--node-cidr", plan.nodeRanges != earlier.nodeRanges),
      ("--cluster-cidr", plan.clusterRanges != earlier.clusterRanges),
    ]
    for (flag, isChanged) in changes where isChanged {
      throw CommandError(
        "\(flag) cannot be changed while the cluster network is up",
        advice: "run 'keelson down' first")
    }
  }

  /// Throws if this host does not support the proxy's settings, so that the proxy would fail.
  private func checkProxySettings(of plan: ClusterPlan) throws {
    if let problem = plan.routingProblems.first { throw problem }
    guard plan.network.proxyMode == .ipvs, !ProxyKernelWriter.hasIPVS else { return }
    throw CommandError(
      "cannot use the ipvs proxy mode: the kernel has no IPVS support",
      advice: "run modprobe ip_vs, or use 'keelson up --proxy-mode nftables'")
  }

  private func unavailabilityReason(of plan: inout ClusterPlan) throws -> String? {
    guard Machine.userID == 0 else { return "requires root" }
    guard plan.nodeSettings.runtime == .containers else { return "requires --runtime containers" }
    if let blocker = NodeDirectory(directory.path).containerSupportError() {
      return blocker.message
    }
    guard ClusterCommandLines.nsenter != nil else { return "requires nsenter (package util-linux)" }
    let network = ClusterNetwork(plan, directory: directory)
    switch try network.bridge?.lookUpOwner() {
    case .anotherCluster:
      try switchToSecondDefaultPodRange(&plan.nodeSettings)
      return "another cluster on this host is using the bridge \(BridgeLayout.name)"
    // The previous directory at this path was removed without `down`, so its network is stale.
    case .thisCluster: try network.remove()
    case .nobody, nil: break
    }
    // Running nodes cannot move their pods into network namespaces.
    if let count = plan.network.hostNodeCount, count < earlier?.nodes.count ?? 0,
      try isClusterRunning()
    {
      return
        "the nodes were started without a cluster network; run 'keelson down', then 'keelson up'"
    }
    return try overlapMessage(in: plan)
  }

  /// Switches to the second default pod range, because another cluster on this host uses the first.
  /// The host routes parts of the first range to the other cluster's network namespaces, and cannot
  /// tell which addresses are in use there.
  private func switchToSecondDefaultPodRange(_ settings: inout NodeSettings) throws {
    guard options.ranges.pods == nil, settings.clusterRange == NetworkSettings.defaultClusterRange,
      try earlier?.nodeSettings.runtime != .containers || !isClusterRunning()
    else { return }
    settings.clusterRange = Self.secondClusterRange
  }

  private func isClusterRunning() throws -> Bool {
    if earlier?.isStoreOnly == true { return false }
    let processes = try ClusterProcesses(directory: directory)
    return try processes.isSupervised()
      || (earlier?.nodes ?? []).contains {
        try processes.process($0) != nil || !processes.podSupervisors(of: $0).isEmpty
      }
  }

  /// Returns a message if the ranges overlap. Throws instead if the user has just set a range.
  private func overlapMessage(in plan: ClusterPlan) throws -> String? {
    guard let conflict = try plan.rangeOverlapMessage() else { return nil }
    let advice = "change the pod range with --cluster-cidr, or the node range with --node-cidr"
    guard !options.ranges.isAnyGiven else { throw CommandError(conflict, advice: advice) }
    return "\(conflict); \(advice)"
  }
}
