import Base
import JSON
import Objects

/// The table row of a Pod. The most significant container state is shown as the pod's status.
struct PodCells {
  static let columns: [ObjectTable.Column] = [
    .name, .init("Ready", "Ready containers out of all containers."),
    .init("Status", "Summary of the pod's status."),
    .init("Restarts", "Number of container restarts, and time since the last restart."), .age,
    .init("IP", priority: 1, "The pod's address."),
    .init("Node", priority: 1, "The node that the pod is assigned to."),
    .init(
      "Nominated Node", priority: 1,
      "The node where other pods are being preempted so that this pod can be scheduled."),
    .init("Readiness Gates", priority: 1, "Satisfied readiness gates out of all gates."),
  ]

  private let object: StoredObject
  private let now: WallTime
  private let spec: JSONValue?
  private let status: JSONValue?
  private var reason: String
  private var ready = 0
  private var total: Int
  private var restarts: Int64 = 0
  private var sidecarRestarts: Int64 = 0
  private var lastRestart: WallTime?
  private var lastSidecarRestart: WallTime?
  private var isInitializing = false

  init(_ row: TableRow) {
    object = row.object
    now = row.now
    spec = object.json["spec"]
    status = object.json["status"]
    total = spec?["containers"]?.array?.count ?? 0
    reason = status?["reason"]?.string ?? ""
    if reason.isEmpty { reason = status?["phase"]?.string ?? "" }
    let scheduled = condition("PodScheduled")
    if scheduled?["reason"]?.string == "SchedulingGated" { reason = "SchedulingGated" }
    summarizeInitContainers()
    if !isInitializing || condition("Initialized")?["status"]?.string == "True" {
      summarizeContainers()
    }
    guard object.meta.isBeingDeleted else { return }
    if status?["reason"]?.string == "NodeLost" {
      reason = "Unknown"
    } else if object.pod?.isTerminal != true {
      reason = "Terminating"
    }
  }

  var cells: [JSONValue] {
    let address = status?["podIPs"]?[0]?["ip"]?.string ?? status?["podIP"]?.string ?? ""
    return [
      .string(object.meta.name), .string("\(ready)/\(total)"), .string(reason),
      .string(restartText), .string(AgeFormatter.text(since: object.meta.creationTime, now: now)),
      CellPlaceholder.textOrNone(address), CellPlaceholder.textOrNone(spec?["nodeName"]?.string),
      CellPlaceholder.textOrNone(status?["nominatedNodeName"]?.string), .string(gates),
    ]
  }

  private var restartText: String {
    guard restarts > 0, let lastRestart else { return "\(restarts)" }
    return "\(restarts) (\(AgeFormatter.text(since: lastRestart, now: now)) ago)"
  }

  private var gates: String {
    let gates = spec?["readinessGates"]?.array ?? []
    guard !gates.isEmpty else { return CellPlaceholder.none }
    let byType = Dictionary(grouping: status?["conditions"]?.array ?? []) { $0["type"]?.string }
    let met = gates.count { gate in
      byType[gate["conditionType"]?.string ?? ""]?.first?["status"]?.string == "True"
    }
    return "\(met)/\(gates.count)"
  }

  private func condition(_ type: String) -> JSONValue? {
    status?["conditions"]?.array?.first { $0["type"]?.string == type }
  }

  // MARK: - Containers

  private mutating func summarizeInitContainers() {
    let containers = spec?["initContainers"]?.array ?? []
    let sidecars = Set(
      containers.filter { $0["restartPolicy"]?.string == "Always" }
        .compactMap { $0["name"]?.string })
    total += sidecars.count
    for (index, container) in (status?["initContainerStatuses"]?.array ?? []).enumerated() {
      let isSidecar = container["name"]?.string.map(sidecars.contains) ?? false
      countRestarts(container, isSidecar: isSidecar)
      let state = container["state"]
      if state?["terminated"]?["exitCode"]?.int64 == 0 { continue }
      if isSidecar, container["started"]?.bool == true {
        if container["ready"]?.bool == true { ready += 1 }
        continue
      }
      isInitializing = true
      if let terminated = state?["terminated"]?.object {
        reason = "Init:" + Self.terminationReason(.object(terminated))
      } else if let waitingReason = state?["waiting"]?["reason"]?.string, !waitingReason.isEmpty,
        waitingReason != "PodInitializing"
      {
        reason = "Init:\(waitingReason)"
      } else {
        reason = "Init:\(index)/\(containers.count)"
      }
      return
    }
  }

  private mutating func countRestarts(_ container: JSONValue, isSidecar: Bool) {
    let restartCount = container["restartCount"]?.int64 ?? 0
    restarts = restarts.addingReportingOverflow(restartCount).partialValue
    lastRestart = Self.laterTime(lastRestart, Self.lastTerminationTime(container))
    guard isSidecar else { return }
    sidecarRestarts = sidecarRestarts.addingReportingOverflow(restartCount).partialValue
    lastSidecarRestart = Self.laterTime(lastSidecarRestart, Self.lastTerminationTime(container))
  }

  private mutating func summarizeContainers() {
    restarts = sidecarRestarts
    lastRestart = lastSidecarRestart
    var hasRunning = false
    // Iterate in reverse, so that the first container's reason wins.
    for container in (status?["containerStatuses"]?.array ?? []).reversed() {
      countRestarts(container, isSidecar: false)
      let state = container["state"]
      if let waitingReason = state?["waiting"]?["reason"]?.string, !waitingReason.isEmpty {
        reason = waitingReason
      } else if let terminated = state?["terminated"]?.object {
        reason = Self.terminationReason(.object(terminated))
      } else if container["ready"]?.bool == true, state?["running"]?.object != nil {
        hasRunning = true
        ready += 1
      }
    }
    if reason == "Completed", hasRunning {
      reason = condition("Ready")?["status"]?.string == "True" ? "Running" : "NotReady"
    }
  }

  private static func terminationReason(_ terminated: JSONValue) -> String {
    if let reason = terminated["reason"]?.string, !reason.isEmpty { return reason }
    if let signal = terminated["signal"]?.int64, signal != 0 { return "Signal:\(signal)" }
    return "ExitCode:\(terminated["exitCode"]?.int64 ?? 0)"
  }

  private static func lastTerminationTime(_ container: JSONValue) -> WallTime? {
    TableRow.parseTime(container["lastState"]?["terminated"]?["finishedAt"])
  }

  private static func laterTime(_ left: WallTime?, _ right: WallTime?) -> WallTime? {
    guard let left, let right else { return left ?? right }
    return max(left, right)
  }
}
