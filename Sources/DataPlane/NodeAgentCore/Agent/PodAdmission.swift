import Base
import JSON
import Objects

/// Whether a node takes a pod that nobody has begun yet. The scheduler has asked the same, but not
/// for pods that name their node themselves, nor with what other schedulers place here.
///
/// Kubernetes: the kubelet's lifecycle/predicate.go; its order, and the first refusal counts.
struct PodAdmission {
  let node: String
  /// Nil: not known yet.
  let room: NodeFacts?
  private var podCount: Int64 = 0
  private var taken = ResourceAmounts()
  private var ports: [HostPort] = []

  init(node: String, room: NodeFacts?) {
    self.node = node
    self.room = room
  }

  /// A pod that is here already. `allocated` is what it has, where that is not what it asks for.
  mutating func add(_ pod: PodDemands, allocated: ResourceAmounts? = nil) {
    podCount += 1
    taken.add(allocated ?? pod.requests)
    ports += pod.hostPorts
  }

  func failure(of pod: AgentPod) -> PodFailure? {
    guard pod.runsOnLinux else {
      return PodFailure(
        reason: "PodOSNotSupported",
        message: "Failed to admit pod as the OS field doesn't match node OS")
    }
    return failure(of: pod.demands, nodeLabels: pod.nodeLabels)
  }

  /// `nodeLabels`: nil if they are not known.
  func failure(of pod: PodDemands, nodeLabels: [String: String]?) -> PodFailure? {
    if let failure = shortage(for: pod) { return failure }
    if let nodeLabels {
      let object = CoreV1.Node {
        ($0.metadata.name, $0.metadata.labels) = (node, StringMap(nodeLabels))
      }
      if !pod.selects(ObjectMeta(of: object.json)) {
        return Self.predicate("NodeAffinity", "node(s) didn't match Pod's node affinity/selector")
      }
    }
    let isTaken = pod.hostPorts.contains { wanted in ports.contains { $0.collides(with: wanted) } }
    guard isTaken else { return nil }
    return Self.predicate(
      "NodePorts", "node(s) didn't have free ports for the requested pod ports")
  }

  /// Why a pod that is here cannot have these requests: never on this node, or not beside the
  /// others.
  func refusal(ofResizeTo pod: PodDemands) -> WaitingReason? {
    guard let shortage = shortage(for: pod) else { return nil }
    let fitsAlone = PodAdmission(node: node, room: room).shortage(for: pod) == nil
    return WaitingReason(reason: fitsAlone ? "Deferred" : "Infeasible", message: shortage.message)
  }

  private static func predicate(_ name: String, _ text: String) -> PodFailure {
    PodFailure(reason: name, message: "Predicate \(name) failed: \(text)")
  }

  private func shortage(for pod: PodDemands) -> PodFailure? {
    guard let room else { return nil }
    let (asked, all) = (pod.requests, room.allocatable)
    let standard = [
      ("pods", 1, podCount, room.podsMax), ("cpu", asked.cpuMilli, taken.cpuMilli, all.cpuMilli),
      ("memory", asked.memoryBytes, taken.memoryBytes, all.memoryBytes),
    ]
    // What the node does not speak of is not its to refuse.
    let others = all.others.map { named in
      (named.name, asked.amount(of: named.name), taken.amount(of: named.name), named.amount)
    }
    for (name, asked, taken, all) in standard + others where asked > 0 {
      let (sum, overflow) = taken.addingReportingOverflow(asked)
      guard overflow || sum > all else { continue }
      return PodFailure(
        reason: "OutOf" + name,
        message: "Node didn't have enough resource: \(name), requested: \(asked), "
          + "used: \(taken), capacity: \(all)")
    }
    return nil
  }
}

extension AgentCore {
  /// The node's address of each family; empty where it has none to tell.
  var nodeAddresses: [String] {
    guard !configuration.address.isEmpty else { return [] }
    let second = configuration.network.ipv6?.nodeAddress.map { ["\($0)"] }
    return [configuration.address] + (second ?? [])
  }

  /// How desired pods are to be read here.
  var reading: PodReading {
    var reading = PodReading()
    reading.isHollow = configuration.isHollow
    reading.node = configuration.node
    reading.clusterDomain = configuration.network.clusterDomain
    reading.runtime = configuration.runtime
    reading.allowsHostProcesses = configuration.allowsHostProcesses
    reading.securityModules = configuration.securityModules
    reading.podPIDsMax = configuration.podPIDsMax
    reading.runtimeHandlers = node?.runtimeHandlers ?? .runcOnly
    reading.addresses = PodAddresses(host: nodeAddresses)
    reading.allocatable = room?.allocatable ?? ResourceAmounts()
    return reading
  }

  /// Judges a pod that is new here, or that asks for other resources. Answers why a new one is not
  /// taken.
  mutating func admit(_ uid: String, _ turn: inout Turn) -> PodFailure? {
    guard let pod = pods[uid], case .run = pod.desire else { return nil }
    let refusal = pod.wantsResize ? admission(besides: uid).refusal(ofResizeTo: pod.demands) : nil
    pods[uid]?.resizeRefusal = refusal
    if refusal != nil { wake(uid, at: turn.now + Self.retryDelay) }
    guard pod.admittedAt == nil else { return nil }
    if pod.orders == nil {
      if shutdown?.announcement.keepsPods == false { return NodeShutdown.refusal }
      if let failure = pod.rank.refusal(under: gauge.pressures, demands: pod.demands) {
        return failure
      }
      let forbidden = pod.pod?.setup.flatMap { configuration.network.refusal(of: $0.sandbox) }
      if let failure = forbidden ?? admission(besides: uid).failure(of: pod) { return failure }
      if pod.pod?.setup != nil { starts.join(uid, now: turn.now) }
    }
    pods[uid]?.admittedAt = turn.moment
    return nil
  }

  /// What the node has left beside one pod.
  func admission(besides uid: String) -> PodAdmission {
    var admission = PodAdmission(node: configuration.node, room: room)
    for (other, pod) in pods where other != uid && pod.takesRoom {
      admission.add(pod.demands, allocated: pod.allocated)
    }
    return admission
  }
}
