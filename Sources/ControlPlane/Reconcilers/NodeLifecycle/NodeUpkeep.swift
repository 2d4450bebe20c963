import Base
import JSON
import Objects
import ReconcilerKit

/// What a Node object must say: its status as the agent reports it, its conditions as far as the
/// agent can be heard, and the taints that follow from them.
struct NodeUpkeep {
  let node: StoredObject
  /// What Keelson's agent says of the node; nil where none speaks for it.
  let report: StoredObject?
  let session: NodeSession
  /// So many nodes are silent that none counts as lost.
  let isDisrupted: Bool
  let now: WallTime

  private var name: String { node.objectKey?.name ?? "" }

  // MARK: - Status

  /// Nil where the status is as it should be. What somebody else has written stays: a kubelet keeps
  /// its own status, and an agent's is merged into what is there.
  var statusStep: Step? {
    if session.isHeard, report == nil { return nil }
    var status = node.json["status"]?.object ?? JSONObject()
    if session.isHeard { merge(into: &status) }
    let conditions = session.isHeard ? reportedConditions : silentConditions
    status["conditions"] = .array(conditions)
    var changed = node.json
    changed["status"] = .object(status)
    guard !node.isSame(as: changed) else { return nil }
    let guards = session.guards + (report.map { [Guard.unchanged($0)] } ?? [])
    return Step([.updateStatus(from: node, to: changed)], guards: guards, event: event(conditions))
  }

  private func merge(into status: inout JSONObject) {
    for member in report?.json["status"]?.object?.members ?? [] where member.name != "conditions" {
      switch member.value {
      case .object(let reported):
        status.edit(member.name) { present in
          for field in reported.members { present[field.name] = field.value }
        }
      case .array(let reported):
        let types = Set(reported.compactMap { $0["type"]?.string })
        let others = (status[member.name]?.array ?? []).filter {
          $0["type"]?.string.map { !types.contains($0) } ?? false
        }
        status[member.name] = .array(reported + others)
      case .null, .bool, .number, .string: status[member.name] = member.value
      }
    }
    offerExtendedResources(of: &status)
  }

  /// What users advertise in `capacity` is to be had, and what they take away is not (the kubelet's
  /// setter of `allocatable`).
  private func offerExtendedResources(of status: inout JSONObject) {
    let capacity = status["capacity"]?.object ?? JSONObject()
    guard let allocatable = status["allocatable"]?.object else { return }
    let extended = (capacity.members + allocatable.members).filter {
      $0.name.contains(byte: "/") && !$0.name.contains("kubernetes.io/")
    }
    guard !extended.isEmpty else { return }
    status.edit("allocatable") { allocatable in
      for resource in extended { allocatable[resource.name] = capacity[resource.name] }
    }
  }

  // MARK: - Labels

  /// What the kubelet puts on its Node: the older names too, which manifests still select by.
  static func defaultLabels(_ name: String, _ report: StoredObject) -> JSONObject {
    let info = report.json["status"]?["nodeInfo"]
    let (system, processor) = (info?["operatingSystem"]?.string, info?["architecture"]?.string)
    var labels = JSONObject()
    for (label, value) in [
      ("beta.kubernetes.io/arch", processor), ("beta.kubernetes.io/os", system),
      ("kubernetes.io/arch", processor), ("kubernetes.io/hostname", name),
      ("kubernetes.io/os", system),
    ] {
      if let value, !value.isEmpty { labels[label] = .string(value) }
    }
    return labels
  }

  /// Adds what an earlier version did not put on; nil where nothing is missing.
  var labelsStep: Step? {
    guard let report else { return nil }
    let missing = Self.defaultLabels(name, report).members.filter {
      node.meta.labels[$0.name] == nil
    }
    guard !missing.isEmpty else { return nil }
    var changed = node.json
    changed.edit("metadata") { meta in
      meta.edit("labels") { labels in
        for label in missing { labels[label.name] = label.value }
      }
    }
    return Step([.update(from: node, to: changed)], guards: [.unchanged(report)])
  }

  // MARK: - Conditions

  /// Tells of a change of readiness, or else of pressure.
  private func event(_ conditions: [JSONValue]) -> EventNote? {
    let isReady = Self.state(of: "Ready", in: conditions) == "True"
    var reasons = isReady == node.node?.isReady ? [] : [isReady ? "NodeReady" : "NodeNotReady"]
    for (type, begins, ends) in Self.pressureEvents {
      let (old, new) = (Self.state(of: type, in: present), Self.state(of: type, in: conditions))
      if old != "True", new == "True" { reasons.append(begins) }
      if old == "True", new == "False" { reasons.append(ends) }
    }
    return reasons.first.map {
      EventNote(regarding: node, reason: $0, message: "Node \(name) status is now: \($0)")
    }
  }

  private static let pressureEvents = [
    ("MemoryPressure", "NodeHasInsufficientMemory", "NodeHasSufficientMemory"),
    ("DiskPressure", "NodeHasDiskPressure", "NodeHasNoDiskPressure"),
    ("PIDPressure", "NodeHasInsufficientPID", "NodeHasSufficientPID"),
  ]

  private var present: [JSONValue] { node.json["status"]?["conditions"]?.array ?? [] }

  private static let conditionTypes = ["Ready", "MemoryPressure", "DiskPressure", "PIDPressure"]

  /// kube-controller-manager's node lifecycle controller, tryUpdateNodeHealth: what is Unknown
  /// already stays as it is.
  private var silentConditions: [JSONValue] {
    Self.conditionTypes.reduce(into: present) { conditions, type in
      let before = conditions.first { $0["type"]?.string == type }
      guard before?["status"] != "Unknown" else { return }
      let everSpoke = report != nil || before != nil
      var wanted = JSONObject()
      wanted["type"] = .string(type)
      wanted["status"] = "Unknown"
      wanted["reason"] = everSpoke ? "NodeStatusUnknown" : "NodeStatusNeverUpdated"
      wanted["message"] =
        everSpoke
        ? "Kubelet stopped posting node status." : "Kubelet never posted node status."
      put(wanted, into: &conditions)
    }
  }

  private var reportedConditions: [JSONValue] {
    let reported = report?.json["status"]?["conditions"]?.array ?? []
    return reported.reduce(into: present) { conditions, condition in
      guard var wanted = condition.object, let type = wanted["type"]?.string else { return }
      let words = Self.words(type, isTrue: wanted["status"]?.string == "True")
      if wanted["reason"] == nil, let words {
        wanted["reason"] = .string(words.reason)
        wanted["message"] = .string(words.message)
      }
      put(wanted, into: &conditions)
    }
  }

  /// Replaces the condition of the type. Its times: of the last change of its status, and of the
  /// last write that changed anything.
  private func put(_ condition: JSONObject, into conditions: inout [JSONValue]) {
    var wanted = condition
    let place = conditions.firstIndex { $0["type"] == condition["type"] }
    let before = place.flatMap { conditions[$0].object }
    if before?["status"] == wanted["status"] {
      wanted["lastTransitionTime"] = before?["lastTransitionTime"]
    } else if !session.isHeard || wanted["lastTransitionTime"]?.string == nil || before != nil {
      wanted["lastTransitionTime"] = .string(now.rfc3339)
    }
    // A silent node said nothing now.
    let created = node.json["metadata"]?["creationTimestamp"] ?? .string(now.rfc3339)
    wanted["lastHeartbeatTime"] = before?["lastHeartbeatTime"] ?? (session.isHeard ? nil : created)
    if session.isHeard, wanted != before { wanted["lastHeartbeatTime"] = .string(now.rfc3339) }
    if let place {
      conditions[place] = .object(wanted)
    } else {
      conditions.append(.object(wanted))
    }
  }

  /// The kubelet's words for its conditions (nodestatus setters).
  private static func words(_ type: String, isTrue: Bool) -> (reason: String, message: String)? {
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
    case ("PIDPressure", false):
      ("KubeletHasSufficientPID", "kubelet has sufficient PID available")
    default: nil
    }
  }

  private static func state(of type: String, in conditions: [JSONValue]) -> String? {
    conditions.first { $0["type"]?.string == type }?["status"]?.string
  }

  // MARK: - Taints

  /// Taints that nobody but this reconciler puts on and takes off.
  private static let ownKeys: Set<String> = [
    "node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable",
    "node.kubernetes.io/memory-pressure", "node.kubernetes.io/disk-pressure",
    "node.kubernetes.io/pid-pressure", "node.kubernetes.io/network-unavailable",
    "node.kubernetes.io/unschedulable",
  ]

  /// Whether the node is ready again, but still has the NoExecute taint of its last outage.
  var hasStaleTaint: Bool {
    guard let facts = node.node, facts.isReady else { return false }
    return facts.taints.contains { $0.effect == .noExecute && Self.ownKeys.contains($0.key) }
  }

  /// The update of the taints, or nil if they are correct.
  var taintsStep: Step? {
    let present = node.json["spec"]?["taints"]?.array ?? []
    var missing = wantedTaints
    var taints: [JSONValue] = []
    for json in present {
      guard let taint = Taint(json) else {
        taints.append(json)
        continue
      }
      let isOwn = Self.ownKeys.contains(taint.key)
      if isOwn {
        let place = missing.firstIndex { $0.key == taint.key && $0.effect == taint.effect }
        guard let place else { continue }
        missing.remove(at: place)
      }
      taints.append(stamped(json, taint))
    }
    taints += missing.map(\.json)
    guard taints != present else { return nil }
    var spec = node.json["spec"]?.object ?? JSONObject()
    spec["taints"] = taints.isEmpty ? nil : .array(taints)
    var changed = node.json
    changed["spec"] = .object(spec)
    return Step([.update(from: node, to: changed)], guards: session.guards)
  }

  /// Times are written in whole seconds: rounded up, so that no pod has to leave early.
  private var nextSecond: WallTime {
    let part = now.milliseconds % 1000
    guard part > 0 else { return now }
    let (sum, overflow) = now.milliseconds.addingReportingOverflow(1000 - part)
    return overflow ? now : WallTime(milliseconds: sum)
  }

  /// Tolerations run out by the time of a NoExecute taint: one without it begins to count now.
  private func stamped(_ json: JSONValue, _ taint: Taint) -> JSONValue {
    guard taint.effect == .noExecute, taint.timeAdded == nil, var object = json.object else {
      return json
    }
    object["timeAdded"] = .string(nextSecond.rfc3339)
    return .object(object)
  }

  /// As node lifecycle's nodeConditionToTaintKeyStatusMap has them.
  private var wantedTaints: [Taint] {
    var taints: [Taint] = []
    func add(_ name: String, _ effect: Taint.Effect = .noSchedule) {
      let time = effect == .noExecute ? nextSecond : nil
      taints.append(Taint(key: "node.kubernetes.io/" + name, effect: effect, timeAdded: time))
    }
    if node.node?.isUnschedulable == true { add("unschedulable") }
    let pressures = [
      ("MemoryPressure", "memory-pressure"), ("DiskPressure", "disk-pressure"),
      ("PIDPressure", "pid-pressure"), ("NetworkUnavailable", "network-unavailable"),
    ]
    for (type, name) in pressures where Self.state(of: type, in: present) == "True" { add(name) }
    let ready = Self.state(of: "Ready", in: present)
    if ready != "True" {
      let name = ready == "Unknown" ? "unreachable" : "not-ready"
      add(name)
      // Of one that has not said how it is nobody knows that it cannot keep its pods.
      if !isDisrupted, ready != nil { add(name, .noExecute) }
    }
    return taints
  }
}
