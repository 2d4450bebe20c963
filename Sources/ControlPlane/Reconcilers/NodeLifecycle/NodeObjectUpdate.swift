import Base
import JSON
import Objects
import ReconcilerKit

/// Computes the updates to a Node object: the status that its agent reports, its conditions, and
/// the resulting taints.
struct NodeObjectUpdate {
  let node: StoredObject
  /// The Keelson agent's report, or nil if the node has no such agent.
  let report: StoredObject?
  let liveness: NodeLiveness
  /// Whether so many nodes are unresponsive that evictions are suspended.
  let isDisrupted: Bool
  let now: WallTime

  private var name: String { node.objectKey?.name ?? "" }

  // MARK: - Status

  /// The step that updates the status, or nil if it is up to date. Fields of other writers are
  /// preserved: a kubelet maintains its own status, and an agent's report is merged into the
  /// existing one.
  var statusStep: WriteStep? {
    if liveness.isResponsive, report == nil { return nil }
    var changed = CoreV1.Node(node)
    if liveness.isResponsive {
      mergeReport(into: &changed.status.json)
      copyExtendedResourcesToAllocatable(of: &changed.status)
    }
    let conditions = liveness.isResponsive ? reportedConditions : unknownConditions
    changed.status.conditions = conditions
    guard !node.isEquivalent(to: changed.json) else { return nil }
    let guards = liveness.preconditions + (report.map { [StepPrecondition.unchanged($0)] } ?? [])
    return WriteStep(
      [.updateStatus(from: node, to: changed.json)], guards: guards,
      event: conditionChangeEvent(conditions))
  }

  private var reported: CoreV1.NodeStatus { report.map { CoreV1.Node($0).status } ?? .empty }

  /// Merges the agent's report into the status: objects by field, and lists by each entry's `type`.
  /// This also works for fields that only other agent versions know.
  private func mergeReport(into status: inout JSONObject) {
    for member in reported.json.members where member.name != "conditions" {
      switch member.value {
      case .object(let reported):
        status.editMember(member.name) { current in
          for field in reported.members { current[field.name] = field.value }
        }
      case .array(let reported):
        var types = Set(reported.compactMap { $0["type"]?.string })
        if report?.json["hasNoExternalIP"] == true { types.insert("ExternalIP") }
        let others = (status[member.name]?.array ?? []).filter {
          $0["type"]?.string.map { !types.contains($0) } ?? false
        }
        status[member.name] = .array(reported + others)
      case .null, .bool, .number, .string: status[member.name] = member.value
      }
    }
  }

  /// Copies the extended resources that users have set in `capacity` to `allocatable`, as the
  /// kubelet does. For the resources of device plugins, the node reports both amounts.
  private func copyExtendedResourcesToAllocatable(of status: inout CoreV1.NodeStatus) {
    let capacity = status.capacity.json
    guard !status.allocatable.isEmpty else { return }
    for name in (capacity.members + status.allocatable.json.members).map(\.name)
    where name.contains(byte: "/") && !name.contains("kubernetes.io/")
      && reported.capacity.json[name] == nil
    {
      status.allocatable.json[name] = capacity[name]
    }
  }

  // MARK: - Labels

  /// Returns the labels that the kubelet sets on its Node, including the deprecated ones that
  /// manifests still select by.
  static func defaultLabels(_ name: String, _ report: StoredObject) -> [String: String] {
    let info = CoreV1.Node(report).status.nodeInfo
    let labels = [
      "beta.kubernetes.io/arch": info.architecture, "beta.kubernetes.io/os": info.operatingSystem,
      "kubernetes.io/arch": info.architecture, "kubernetes.io/hostname": name,
      "kubernetes.io/os": info.operatingSystem,
    ]
    return labels.filter { !$0.value.isEmpty }
  }

  /// The step that adds default labels that the stored Node lacks, or nil if none are missing.
  var labelsStep: WriteStep? {
    guard let report else { return nil }
    let missing = Self.defaultLabels(name, report).filter { node.meta.labels[$0.key] == nil }
    guard !missing.isEmpty else { return nil }
    var changed = CoreV1.Node(node)
    changed.metadata.labels.merge(missing)
    return WriteStep([.update(from: node, to: changed.json)], guards: [.unchanged(report)])
  }

  // MARK: - Conditions

  /// Returns the Event for a change of readiness, or else of a pressure condition.
  private func conditionChangeEvent(_ conditions: [Condition]) -> PlannedEvent? {
    let isReady = conditions.isTrue("Ready")
    var reasons = isReady == node.node?.isReady ? [] : [isReady ? "NodeReady" : "NodeNotReady"]
    for (type, startReason, endReason) in Self.pressureEvents {
      let (old, new) = (current[type]?.status, conditions[type]?.status)
      if old != "True", new == "True" { reasons.append(startReason) }
      if old == "True", new == "False" { reasons.append(endReason) }
    }
    return reasons.first.map { PlannedEvent.normal(node, $0, "Node \(name) status is now: \($0)") }
  }

  private static let pressureEvents = [
    ("MemoryPressure", "NodeHasInsufficientMemory", "NodeHasSufficientMemory"),
    ("DiskPressure", "NodeHasDiskPressure", "NodeHasNoDiskPressure"),
    ("PIDPressure", "NodeHasInsufficientPID", "NodeHasSufficientPID"),
  ]

  private var current: [Condition] { CoreV1.Node(node).status.conditions }

  private static let conditionTypes = ["Ready", "MemoryPressure", "DiskPressure", "PIDPressure"]

  /// The conditions of an unresponsive node. Those that are already Unknown are unchanged
  /// (kube-controller-manager's node lifecycle controller, tryUpdateNodeHealth).
  private var unknownConditions: [Condition] {
    Self.conditionTypes.reduce(into: current) { conditions, type in
      guard conditions[type]?.status != "Unknown" else { return }
      let (reason, message) =
        report != nil || conditions[type] != nil
        ? ("NodeStatusUnknown", "Kubelet stopped posting node status.")
        : ("NodeStatusNeverUpdated", "Kubelet never posted node status.")
      setCondition(Condition(type, "Unknown", reason, message), into: &conditions)
    }
  }

  private var reportedConditions: [Condition] {
    reported.conditions.filter { !$0.type.isEmpty }.reduce(into: current) { conditions, condition in
      var desired = condition
      if desired.reason.isEmpty,
        let defaultReason = Self.defaultReason(desired.type, isTrue: desired.status == "True")
      {
        (desired.reason, desired.message) = (defaultReason.reason, defaultReason.message)
      }
      setCondition(desired, into: &conditions)
    }
  }

  /// Replaces the condition of the same type. `lastHeartbeatTime` is the time of the last report
  /// that changed it.
  private func setCondition(_ condition: Condition, into conditions: inout [Condition]) {
    var desired = condition
    let before = conditions[desired.type]
    if before?.status == desired.status {
      desired.lastTransitionTime = before?.lastTransitionTime
    } else if !liveness.isResponsive || desired.lastTransitionTime == nil || before != nil {
      desired.lastTransitionTime = now
    }
    desired.lastHeartbeatTime =
      before?.lastHeartbeatTime ?? (liveness.isResponsive ? nil : node.meta.creationTime ?? now)
    if liveness.isResponsive, !desired.isEquivalent(to: before) { desired.lastHeartbeatTime = now }
    conditions.replace(desired)
  }

  /// Returns the kubelet's reason and message for a condition (nodestatus setters).
  private static func defaultReason(_ type: String, isTrue: Bool)
    -> (reason: String, message: String)?
  {
    switch (type, isTrue) {
    case ("Ready", true): ("KubeletReady", "kubelet is posting ready status")
    case ("Ready", false): ("KubeletNotReady", "kubelet is not ready")
    case ("MemoryPressure", true):
      ("KubeletHasInsufficientMemory", "kubelet has insufficient memory available")
    case ("MemoryPressure", false):
      ("KubeletHasSufficientMemory", "kubelet has sufficient memory available")
    case ("DiskPressure", true): ("KubeletHasDiskPressure", "kubelet has disk pressure")
    case ("DiskPressure", false): ("KubeletHasNoDiskPressure", "kubelet has no disk pressure")
    case ("PIDPressure", true):
      ("KubeletHasInsufficientPID", "kubelet has insufficient PID available")
    case ("PIDPressure", false): ("KubeletHasSufficientPID", "kubelet has sufficient PID available")
    default: nil
    }
  }

  // MARK: - Taints

  /// The taints that only this reconciler adds and removes.
  private static let ownKeys: Set<String> = [
    "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable",
    "node.kubernetes.io/memory-pressure", "node.kubernetes.io/disk-pressure",
    "node.kubernetes.io/pid-pressure", "node.kubernetes.io/network-unavailable",
    "node.kubernetes.io/unschedulable",
  ]

  /// Whether the node is ready again, but still has the NoExecute taint of its last outage.
  var hasStaleTaint: Bool {
    guard let info = node.node, info.isReady else { return false }
    return info.taints.contains { $0.effect == .noExecute && Self.ownKeys.contains($0.key) }
  }

  var taintsStep: WriteStep? {
    var changed = CoreV1.Node(node)
    let current = changed.spec.taints
    var missing = desiredTaints
    var taints: [CoreV1.Taint] = []
    for var entry in current {
      if let taint = Taint(entry) {
        if Self.ownKeys.contains(taint.key) {
          let index = missing.firstIndex { $0.key == taint.key && $0.effect == taint.effect }
          guard let index else { continue }
          missing.remove(at: index)
        }
        // Tolerations expire relative to the time of a NoExecute taint.
        if taint.effect == .noExecute, taint.timeAdded == nil { entry.timeAdded = nextSecond }
      }
      taints.append(entry)
    }
    taints += missing.map(\.view)
    guard taints != current else { return nil }
    changed.spec.taints = taints
    return WriteStep([.update(from: node, to: changed.json)], guards: liveness.preconditions)
  }

  /// The current time, rounded up to the whole seconds that are stored, so that no pod is evicted
  /// early.
  private var nextSecond: WallTime {
    let part = now.milliseconds % 1000
    guard part > 0 else { return now }
    let (sum, overflow) = now.milliseconds.addingReportingOverflow(1000 - part)
    return overflow ? now : WallTime(milliseconds: sum)
  }

  /// The taints that the node's conditions imply (node lifecycle's
  /// nodeConditionToTaintKeyStatusMap).
  private var desiredTaints: [Taint] {
    var taints: [Taint] = []
    func addTaint(_ name: String, _ effect: Taint.Effect = .noSchedule) {
      let time = effect == .noExecute ? nextSecond : nil
      taints.append(Taint(key: "node.kubernetes.io/" + name, effect: effect, timeAdded: time))
    }
    if node.node?.isUnschedulable == true { addTaint("unschedulable") }
    let pressures = [
      ("MemoryPressure", "memory-pressure"), ("DiskPressure", "disk-pressure"),
      ("PIDPressure", "pid-pressure"), ("NetworkUnavailable", "network-unavailable"),
    ]
    for (type, name) in pressures where current.isTrue(type) { addTaint(name) }
    let ready = current["Ready"]?.status
    if ready != "True" {
      let name = ready == "Unknown" ? "unreachable" : "not-ready"
      addTaint(name)
      // A node that has never posted its status may still be able to run its pods, so it gets no
      // NoExecute taint.
      if !isDisrupted, ready != nil { addTaint(name, .noExecute) }
    }
    return taints
  }
}
