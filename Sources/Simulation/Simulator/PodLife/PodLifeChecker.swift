import Base
import JSON
import NodeAgentCore

/// The promises of a node to one pod. Each verb answers what is wrong in words, or nil.
struct PodLifeChecker {
  let script: PodScript
  /// Containers end by themselves, or with their node's power.
  var mayLoseContainers: Bool
  /// A supervisor is killed: an end may go unseen, which counts as a failure.
  var mayLoseExits = false

  private var uid: String { PodScript.uid }

  /// Checks what must hold at every moment.
  func check(_ node: HollowNode, edited: PodScript.Edited) -> String? {
    if let twice = node.runtime.begunTwice.first {
      return "attempt \(twice.attempt) of \(twice.container) began twice"
    }
    let running = node.runtime.running.map(\.container)
    if running.isEmpty { return nil }
    guard let orders = node.orders(uid) else { return "\(running) run and are forgotten" }
    let parts = node.host.parts[uid]
    for name in running where !script.isProcess {
      guard parts?.address != nil, parts?.volumes != nil,
        parts?.sandbox?.id == orders[name]?.spec.oci?.sandboxID
      else { return "\(name) runs without its sandbox, its network or its volumes" }
    }
    for name in script.main where running.contains(name) {
      let starts = node.runtime.begunAttempts(of: name, in: uid).count
      let mayRestart = mayLoseContainers && script.policy != "Never"
      if starts > 1 + (edited[.changeImage] ?? 0), !mayRestart { return "\(name) did not stay up" }
      for (earlier, isSidecar) in script.initial where !isSidecar {
        guard case .exited(let exit)? = node.runtime.record(of: uid)?[earlier]?.state,
          !exit.isFailure, orders[earlier]?.spec.oci?.sandboxID == parts?.sandbox?.id
        else { return "\(name) runs before \(earlier) has done its work in this sandbox" }
      }
    }
    return nil
  }

  /// Compares a pod that has had its time with all that its user asked for.
  func difference(_ node: HollowNode, status: JSONValue?, from edited: PodScript.Edited) -> String?
  {
    guard let status else { return "nothing is reported" }
    let mayEnd = script.policy != "Always" && (mayLoseContainers || mayLoseExits)
    if mayEnd, Self.hasEnded(status) { return unfinished(node, status: status) }
    guard status["phase"] == "Running" else { return "the status is \(status.text())" }
    let running = node.runtime.running.map(\.container)
    for (index, name) in script.main.enumerated() {
      let shown = status["containerStatuses"]?[index] ?? .null
      if mayEnd, shown["state"]?["terminated"] != nil, !running.contains(name) { continue }
      let isAsEdited =
        shown["image"]?.string == PodScript.image(edited)
        && shown["resources"]?["limits"]?["memory"]?.string == PodScript.memory(edited)
      guard running.contains(name), shown["ready"] == true, script.isProcess || isAsEdited else {
        return "\(name) is \(shown.text())"
      }
    }
    if script.isProcess { return nil }
    let parts = node.host.parts[uid]
    guard status["podIP"]?.string == parts?.address else { return "another address is reported" }
    guard case .files(let files)? = parts?.volumes?.volumes.first?.backing,
      files["a"]?.bytes.text == PodScript.text(edited)
    else { return "the volume lacks the ConfigMap's last text" }
    return nil
  }

  /// Checks that a pod has ended, says so, and has given its sandbox back.
  func unfinished(_ node: HollowNode, status: JSONValue?) -> String? {
    guard let status, Self.hasEnded(status) else { return "no end: \(status?.text() ?? "")" }
    return leak(node)
  }

  /// Checks at every moment that a node in trouble takes no step before the one that it relies on.
  func haste(_ node: HollowNode, status: JSONValue?, edited: PodScript.Edited) -> String? {
    if node.shutdownProgress == .reported,
      !node.runtime.running.isEmpty || status.map(Self.hasEnded) != true,
      node.orders(uid) != nil
    {
      return "the shutdown counts as reported before the pod's end is"
    }
    // A new image stops a container too, and does not wait for Services.
    guard let orders = node.orders(uid), orders.failure?.disruption?.drains == true,
      edited[.changeImage] == nil, Self.has("Ready", status)
    else { return nil }
    let stopped = node.runtime.running.map(\.container).filter(script.main.contains)
      .first { orders[$0]?.stop != nil }
    return stopped.map { "\($0) is stopped while its pod is reported as ready" }
  }

  /// Checks that the control plane knows of the pod's coming end.
  func unwarned(status: JSONValue?) -> String? {
    let isTold = Self.has("DisruptionTarget", status) || status.map(Self.hasEnded) == true
    return isTold ? nil : "no end is announced: \(status?.text() ?? "")"
  }

  /// Checks that a pod on a node in trouble has ended, and says why.
  func unexplained(_ node: HollowNode, status: JSONValue?, after trouble: NodeTrouble) -> String? {
    if let problem = unfinished(node, status: status) { return problem }
    if trouble == .shutdown, node.shutdownProgress != .reported { return "the shutdown goes on" }
    let mayEnd = script.policy != "Always" && (mayLoseContainers || mayLoseExits)
    guard let reason = status?["reason"] else { return mayEnd ? nil : "the end has no reason" }
    let isMarked = Self.has("DisruptionTarget", status) || status?["containerStatuses"] == nil
    return trouble.reasons.contains(reason) && isMarked ? nil : "it ended as \(reason.text())"
  }

  /// Checks that nothing is left of a pod whose key is gone.
  func remains(_ node: HollowNode, status: JSONValue?, watches: Int) -> String? {
    if status != nil { return "its report is left" }
    if !node.podUIDs.isEmpty { return "its folder is left" }
    return watches == 1 ? leak(node) : "\(watches) watches are left"
  }

  private func leak(_ node: HollowNode) -> String? {
    if node.runtime.isSupervised(uid) { return "its supervisor is left" }
    if let name = node.runtime.unswept(in: uid).first { return "container \(name) is left" }
    return node.host.parts[uid].map { "\($0) is left" }
  }

  private static func has(_ condition: JSONValue, _ status: JSONValue?) -> Bool {
    (status?["conditions"]?.array ?? []).contains {
      $0["type"] == condition && $0["status"] == "True"
    }
  }

  private static func hasEnded(_ status: JSONValue) -> Bool {
    status["phase"] == "Succeeded" || status["phase"] == "Failed"
  }
}
