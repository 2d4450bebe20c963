import Base
import NetworkModel
import NodeAgentCore

/// Decides whether a cluster gets a network, and creates it.
///
/// Without root or containers, or beside another cluster that has the bridge, a cluster runs with
/// all its nodes in the host's namespace. Any other cluster starts only with its network.
struct NetworkPlanner: Sendable {
  let options: ClusterOptions
  let earlier: ClusterPlan?
  /// Saves the plan. This happens before the kernel changes, so that `down` can remove everything.
  let save: @Sendable (ClusterPlan) -> HostStep

  typealias Completion = @Sendable (ClusterPlan) -> HostStep

  /// The pod range of a second cluster on the same host: 10.245.0.0/16.
  private static let secondClusterRange = IPv4Range(
    IPv4Address(bits: 0x0AF5_0000), prefixLength: 16)

  func setUp(_ plan: ClusterPlan, done: @escaping Completion) -> HostStep {
    let earlierNodes = earlier?.nodes ?? []
    let validate = HostStep.update { _ in try plan.checkAddressPool() }
    guard plan.membership == nil else {
      return [validate, .network(.checkSupport(plan)), save(plan), done(plan)]
    }
    let observe: HostStep = [
      validate, .process(.read(earlierNodes)), .process(.readPods(earlierNodes)),
      .network(.inspect(plan)),
    ]
    return observe.then { host in
      if let earlier, earlier.network.isOn, host.network.exists {
        try checkChanges(from: earlier, to: plan)
        return [.network(.checkSupport(plan)), save(plan), create(plan), done(plan)]
      }
      var unconnected = plan
      unconnected.network.isOn = false
      let isRunning =
        earlier?.isStoreOnly != true
        && (host.isSupervised || !host.running(earlierNodes).isEmpty
          || !host.remainingProcesses.isEmpty)
      guard let reason = try reasonForNoNetwork(&unconnected, isRunning: isRunning, host) else {
        // The previous directory at this path was removed without `down`, so its network is stale.
        return [
          .when(host.network.exists, .network(.remove(unconnected))),
          connect(unconnected, hasRun: isRunning || host.files.hasMemberData, done),
        ]
      }
      return [
        save(unconnected), .report("network", "none (Services and DNS are disabled): \(reason)"),
        done(unconnected),
      ]
    }
  }

  /// Nodes that have run without a network stay in the host's namespace.
  private func connect(_ plan: ClusterPlan, hasRun: Bool, _ done: @escaping Completion) -> HostStep
  {
    let earlierNodes = hasRun ? earlier?.inactive?.nodes ?? earlier?.nodes ?? [] : []
    var connected = plan
    connected.network.isOn = true
    connected.network.hostNodeCount = plan.network.hostNodeCount ?? max(1, earlierNodes.count)
    let undo: HostStep = [.network(.remove(connected)), save(plan)]
    let creation = create(connected).recovering { error in
      undo.check { _ in
        throw CommandError(
          "cannot create the cluster network: \(error.messageWithoutAdvice)",
          advice: "fix the error, then run 'keelson up' again; see 'keelson doctor'")
      }
    }
    return [
      .requireNoOverlap(in: plan), .network(.checkSupport(plan)), save(connected), creation,
      done(connected),
    ]
  }

  private func create(_ plan: ClusterPlan) -> HostStep {
    HostStep.network(.create(plan)).then {
      .report("network", ClusterNetwork(plan, directory: $0.directory).summary)
    }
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

  private func reasonForNoNetwork(_ plan: inout ClusterPlan, isRunning: Bool, _ host: HostState)
    throws -> String?
  {
    guard host.system.isRoot else { return "requires root" }
    guard plan.nodeSettings.runtime == .containers else { return "requires --runtime containers" }
    if let problem = host.network.containerProblem { return problem }
    guard host.system.nsenter != nil else {
      throw CommandError(
        "the cluster network requires nsenter", advice: "run 'apt-get install -y util-linux'")
    }
    if host.network.isBridgeTaken {
      let reason = "another cluster on this host is using the bridge \(BridgeLayout.name)"
      guard plan.network.hostNodeCount == nil else {
        throw CommandError(
          "cannot create the cluster network, without which Services and DNS do not work: \(reason)",
          advice: "run 'keelson down' for the other cluster first")
      }
      // The host routes parts of the first range to the other cluster's network namespaces, and
      // cannot tell which addresses are in use there.
      if options.podRanges == nil,
        plan.nodeSettings.clusterRange == NetworkSettings.defaultClusterRange,
        earlier?.nodeSettings.runtime != .containers || !isRunning
      {
        plan.nodeSettings.clusterRange = Self.secondClusterRange
      }
      return reason
    }
    // Running nodes cannot move their pods into network namespaces.
    if let count = plan.network.hostNodeCount, count < earlier?.nodes.count ?? 0, isRunning {
      let reason = "the nodes are running without their cluster network"
      let advice = "run 'keelson down', then 'keelson up'"
      // A change of the runtime must not stop the pods. `keelson status` reports the network.
      guard earlier?.nodeSettings.runtime == .containers else { return "\(reason); \(advice)" }
      throw CommandError(reason, advice: advice)
    }
    return nil
  }
}

extension HostStep {
  static func requireNoOverlap(in plan: ClusterPlan) -> HostStep {
    network(.findOverlap(plan)).check {
      guard let overlap = $0.network.overlap else { return }
      throw CommandError(overlap, advice: ClusterPlan.overlapAdvice)
    }
  }
}

extension ClusterPlan {
  public static let overlapAdvice =
    "change the pod range with --cluster-cidr, the Service range with --service-cidr, or the node "
    + "range with --node-cidr"

  /// The controller manager's flag that lists the load balancer addresses.
  public static let addressPoolFlag = "load-balancer-pool"

  /// Throws if the load balancer pool overlaps addresses that the cluster uses for another purpose.
  public func checkAddressPool() throws(InvalidFlagError) {
    guard let pool = try? AddressPool(parsing: controllerFlags[Self.addressPoolFlag] ?? "") else {
      return
    }
    var used =
      clusterRanges.map { ("the pod range", $0) } + serviceRanges.map { ("the service range", $0) }
    if let address = membership?.apiAddress {
      used.append(("the API virtual IP", IPRange(only: .v4(address))))
    }
    for (use, range) in used where pool.overlaps(range) {
      throw InvalidFlagError(
        "--\(Self.addressPoolFlag) overlaps \(use) \(range); choose unused addresses in the nodes' network"
      )
    }
  }
}
