public import Base
public import JSON
public import KubeClientCore

/// A pod of a service.
public struct SwarmTask: SwarmResource {
  public let object: JSONValue
  public let name: String
  public let labels: [String: String]

  /// Returns a service's tasks. Pods have no equivalent of Swarm's slot numbers, so the pods of a
  /// replicated service are numbered by age, with terminating pods last.
  public static func tasks(of service: SwarmService, among pods: [JSONValue]) -> [SwarmTask] {
    func sortKey(_ pod: JSONValue) -> (String, String, String) {
      let deleted = pod[at: "metadata.deletionTimestamp"].plainText
      return (deleted, pod[at: "metadata.creationTimestamp"].plainText, pod.name)
    }
    return pods.filter(service.spec.owns).sorted { sortKey($0) < sortKey($1) }.enumerated().map {
      index, pod in
      let slot = service.spec.isGlobal ? pod[at: "spec.nodeName"].plainText : "\(index + 1)"
      return SwarmTask(object: pod, name: "\(service.name).\(slot)", labels: service.labels)
    }
  }

  public var node: String { object[at: "spec.nodeName"].plainText }

  public var objectReference: APIObjectReference {
    APIObjectReference("v1", "Pod", namespace: object.namespace, name: object.name)
  }

  var version: String { object[at: "metadata.annotations"][key: SwarmMetadata.version].plainText }
  var hasTerminated: Bool {
    ["Failed", "Succeeded"].contains(object[at: "status.phase"].plainText)
  }
  var isTerminating: Bool { object.isBeingDeleted }
  var isReady: Bool { object.condition("Ready")[at: "status"] == "True" }

  /// The reason why the container could not start or has exited. It is nil once the container is
  /// ready again.
  var failure: String? {
    if isReady || isTerminating { return nil }
    let ends = [container[at: "state.terminated"], container[at: "lastState.terminated"]]
    if let end = ends.first(where: { !$0.isNull }) {
      let code = end[at: "exitCode"].integer
      return end[at: "message"].string
        ?? (code == 0 ? "task: exited with code 0" : "task: non-zero exit (\(code))")
    }
    let reason = container[at: "state.waiting.reason"].plainText
    guard ["Err", "BackOff", "Invalid"].contains(where: { reason.contains($0) }) else { return nil }
    return container[at: "state.waiting.message"].string ?? reason
  }

  /// The failure, or else the reason why the task cannot be scheduled.
  var error: String? {
    failure
      ?? object.condition("PodScheduled")[at: "message"].string.map { "no suitable node (\($0))" }
  }

  private var container: JSONValue { object[at: "status.containerStatuses"][0] ?? .null }
  private var desiredState: String { isTerminating || hasTerminated ? "Shutdown" : "Running" }

  private var state: (name: String, since: JSONValue) {
    let started = container[at: "state.running.startedAt"]
    if !started.isNull { return (isReady || isTerminating ? "Running" : "Starting", started) }
    if node.isEmpty { return ("Pending", createdAt) }
    let changed = object.condition("Ready")[at: "lastTransitionTime"]
    let name = failure != nil ? "Failed" : isTerminating || hasTerminated ? "Shutdown" : "Preparing"
    return (name, changed.isNull ? createdAt : changed)
  }

  public static let columns: DockerTable.Columns = [
    "ID": "ID", "Name": "NAME", "Image": "IMAGE", "Node": "NODE", "DesiredState": "DESIRED STATE",
    "CurrentState": "CURRENT STATE", "Error": "ERROR", "Ports": "PORTS",
  ]

  public static var filters: [String: (SwarmTask) -> String] {
    ["node": \.node, "desired-state": \.desiredState]
  }

  public func tableRow(now: WallTime) -> [String: String] {
    let spec = object[at: "spec.containers"][0] ?? .null
    let ports = spec[at: "ports"].elements.compactMap(PublishedPort.init(ofContainer:))
    return [
      "ID": id, "Name": name, "Image": spec[at: "image"].plainText.withImageTag, "Node": node,
      "DesiredState": desiredState,
      "CurrentState": "\(state.name) \(state.since.age(at: now).lowercased())",
      "Error": error.map { GoStringFormatting.quoted($0) } ?? "",
      "Ports": ports.map(\.description).joined(separator: ","),
    ]
  }
}
