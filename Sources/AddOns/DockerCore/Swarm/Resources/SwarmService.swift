public import Base
public import JSON
import KubeClientCore

/// A Deployment or DaemonSet that was created from a `SwarmServiceSpec`, which is stored in its
/// annotation `SwarmMetadata.record`.
public struct SwarmService: SwarmResource {
  public let object: JSONValue
  public private(set) var spec: SwarmServiceSpec
  public private(set) var previous: SwarmServiceSpec?
  let ports: [PublishedPort]
  /// Whether the cluster has restored the template from before the last update.
  let isReverted: Bool

  /// The published ports are looked up in `networkServices`, which are Kubernetes Services.
  public init(_ workload: JSONValue, networkServices: [JSONValue] = []) throws(SwarmError) {
    let record = workload.record
    guard let written = SwarmServiceSpec(record: record[at: "spec"]) else {
      throw .unreadableRecord(workload: "\(workload.namespace)/\(workload.name)")
    }
    object = workload
    ports = networkServices.filter(written.owns).flatMap(PublishedPort.publishedPorts(of:))
    (spec, previous) = (written, SwarmServiceSpec(record: record[at: "previous"]))
    isReverted = Self.version(of: workload) != record[at: "template"].plainText
    if isReverted, let previous { (spec, self.previous) = (previous, written) }
    // Use the workload's replica count, because kubectl or an autoscaler may have changed it.
    if !spec.isGlobal { spec.replicas = workload[at: "spec.replicas"] }
  }

  static func version(of workload: JSONValue) -> String {
    workload[at: "spec.template.metadata.annotations"][key: SwarmMetadata.version].plainText
  }

  public var name: String { spec.name }
  public var labels: [String: String] { spec.labels }
  var mode: String { spec.isGlobal ? "global" : "replicated" }

  var desiredCount: Int { workloadIntegerField("spec.replicas", "status.desiredNumberScheduled") }
  var readyCount: Int { workloadIntegerField("status.readyReplicas", "status.numberReady") }

  /// Whether all tasks have the newest template, and have been ready for long enough.
  var isRolledOut: Bool {
    let counts = [
      workloadIntegerField("status.replicas", "status.currentNumberScheduled"),
      workloadIntegerField("status.updatedReplicas", "status.updatedNumberScheduled"),
      workloadIntegerField("status.availableReplicas", "status.numberAvailable"),
    ]
    return object[at: "status.observedGeneration"] == object[at: "metadata.generation"]
      && counts.allSatisfy { $0 == desiredCount }
  }

  private func workloadIntegerField(_ ofDeployment: String, _ ofDaemonSet: String) -> Int {
    object[at: spec.isGlobal ? ofDaemonSet : ofDeployment].integer
  }

  public static let columns: DockerTable.Columns = [
    "ID": "ID", "Name": "NAME", "Mode": "MODE", "Replicas": "REPLICAS", "Image": "IMAGE",
    "Ports": "PORTS",
  ]

  public static var filters: [String: (SwarmService) -> String] { ["mode": \.mode] }

  public func tableRow(now: WallTime) -> [String: String] {
    let limit = spec.settings[at: "deploy.placement.max_replicas_per_node"].integer
    return [
      "ID": id, "Name": name, "Mode": mode,
      "Replicas": "\(readyCount)/\(desiredCount)" + (limit > 0 ? " (max \(limit) per node)" : ""),
      "Image": spec.settings[at: "image"].plainText.withImageTag,
      "Ports": ports.map(\.description).joined(separator: ", "),
    ]
  }

  public var inspection: JSONValue {
    var current = spec.inspection
    let container = object[at: "spec.template.spec.containers"][0] ?? .null
    current[at: "TaskTemplate.Resources"] = [
      "Limits": container[at: "resources.limits"].dockerResources,
      "Reservations": container[at: "resources.requests"].dockerResources,
    ]
    return inspectOutput(with: [
      "Spec": current, "PreviousSpec": previous?.inspection ?? .null,
      "Endpoint": ["Ports": .array(ports.map(\.inspection))],
      "UpdateStatus": previous == nil ? .null : ["State": .string(updateState)],
    ])
  }

  private var updateState: String {
    if isReverted || object.record[at: "isRollback"] == true {
      return isRolledOut ? "rollback_completed" : "rollback_started"
    }
    if isRolledOut { return "completed" }
    return object.condition("Progressing")[at: "status"] == "False" ? "paused" : "updating"
  }
}
