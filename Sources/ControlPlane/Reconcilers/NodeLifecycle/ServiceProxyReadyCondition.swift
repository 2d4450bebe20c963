import Base
import JSON
import NetworkModel
import Objects
import ReconcilerKit

/// Converts the report of a node's proxy into the Node condition `ServiceProxyReady`, and its
/// changes into Events. A node that has never had a proxy has no such condition.
struct ServiceProxyReadyCondition {
  private let node: StoredObject
  private let report: ProxyReport?
  private let now: WallTime

  private static let type = "ServiceProxyReady"
  private static let problemsShownMax = 3

  init(of node: StoredObject, in view: ClusterView, now: WallTime) {
    self.node = node
    self.now = now
    report = view[.actualProxy(node.meta.name)].map { ProxyReport($0.json) }
  }

  var step: WriteStep? {
    var changed = CoreV1.Node(node)
    let before = changed.status.conditions[Self.type]
    guard report != nil || before != nil else { return nil }
    let (status, reason, message) = conditionFields
    let previousMessage = before?.message ?? ""
    guard before?.status != status || previousMessage != message else { return nil }
    var condition = Condition(Self.type, status, reason, message)
    condition.lastHeartbeatTime = now
    changed.status.conditions.set(condition, at: now)
    return WriteStep(
      [.updateStatus(from: node, to: changed.json)], event: changeEvent(since: previousMessage))
  }

  private var conditionFields: (status: String, reason: String, message: String) {
    guard let report else {
      return (
        "Unknown", "ProxySilent",
        "The proxy is not reporting its status. The rules that it last applied remain in effect."
      )
    }
    let name = ["ipvs": "IPVS", "nftables": "NFTables"][report.mode] ?? "OtherBackend"
    let sentences = ["The proxy's mode is \(report.mode).", problemSummary, drift].compactMap(
      \.self)
    return (report.failure == nil ? "True" : "False", name, sentences.joined(separator: " "))
  }

  private var problemSummary: String? {
    let all = [report?.failure].compactMap(\.self) + (report?.problems ?? [])
    if all.isEmpty { return nil }
    return "Faults (\(all.count)): \(all.prefix(Self.problemsShownMax).joined(separator: "; "))."
  }

  private var drift: String? {
    guard let report, let drift = report.lastDrift else { return nil }
    let count = drift.differences == 1 ? "1 difference" : "\(drift.differences) differences"
    return "Repaired \(count) between the kernel and the proxy's rules at \(drift.time.rfc3339) "
      + "(repair \(report.repairs) since the proxy started)."
  }

  /// Returns an Event if the proxy reports a new error or a new repair of its kernel rules.
  private func changeEvent(since previousMessage: String) -> PlannedEvent? {
    for case (let reason, let text?) in [("DriftRepaired", drift), ("ProxyFault", problemSummary)]
    where !previousMessage.contains(text) {
      return .warning(node, reason, text)
    }
    return nil
  }
}
