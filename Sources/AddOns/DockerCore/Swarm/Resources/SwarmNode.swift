public import Base
public import JSON
public import KubeClientCore

/// A Node as a member of a swarm.
public struct SwarmNode: SwarmResource {
  public let object: JSONValue
  let isManager: Bool

  public enum Availability: String, Sendable {
    case active
    /// The node is cordoned, and keeps its tasks.
    case pause
    /// The node is cordoned, and its tasks move to others.
    case drain
  }

  static let controlLabel = "node-role.kubernetes.io/control-plane"
  static let nameLabel = "kubernetes.io/hostname"

  /// Converts Nodes to swarm nodes. Control plane nodes are the managers. If there is none, as
  /// after `keelson up`, the first node is the manager.
  public static func makeNodes(_ objects: [JSONValue]) -> [SwarmNode] {
    let controls = objects.filter { $0.objectLabels[controlLabel] != nil }
    let managers = (controls.isEmpty ? Array(objects.prefix(1)) : controls).map(\.name)
    return objects.map { SwarmNode(object: $0, isManager: managers.contains($0.name)) }
  }

  public var name: String { object.name }
  public var objectReference: APIObjectReference { APIObjectReference("v1", "Node", name: name) }
  public var isReady: Bool { object.condition("Ready")[at: "status"] == "True" }
  var role: String { isManager ? "manager" : "worker" }

  public var labels: [String: String] {
    object.objectLabels.filter {
      !$0.key.contains("kubernetes.io/") && $0.key != SwarmMetadata.drained
    }
  }

  var availability: Availability {
    if object.objectLabels[SwarmMetadata.drained] != nil { return .drain }
    return object[at: "spec.unschedulable"] == true ? .pause : .active
  }

  /// The addresses on which published ports are reachable.
  var ipAddresses: [String] {
    let own = object[at: "status.addresses"].elements.filter {
      $0[at: "type"].plainText.hasSuffix("IP")
    }
    return own.map { $0[at: "address"].plainText }
      + [labels[SwarmMetadata.meshAddress]].compactMap(\.self)
  }

  /// Returns the write of `node update`. Added labels are `KEY=VALUE`, and removed ones are keys.
  public func updateWrite(to availability: Availability?, adding: [String], removing: [String])
    throws(SwarmError) -> APIWrite
  {
    var changes = JSONObject()
    for (key, value) in adding.map({ $0.splitOnce(at: "=") }) {
      changes[key] = .string(value ?? "")
    }
    for key in removing {
      guard labels[key] != nil else { throw .notFound(noun: "label on node \(name)", name: key) }
      changes[key] = .some(.null)
    }
    var patch: JSONValue = [:]
    if let availability {
      changes[SwarmMetadata.drained] = .some(availability == .drain ? "" : .null)
      patch[at: "spec.unschedulable"] = .bool(availability != .active)
    }
    patch[at: "metadata.labels"] = .object(changes)
    return .patch(objectReference, patch)
  }

  public static let columns: DockerTable.Columns = [
    "ID": "ID", "Hostname": "HOSTNAME", "Status": "STATUS", "Availability": "AVAILABILITY",
    "ManagerStatus": "MANAGER STATUS", "EngineVersion": "ENGINE VERSION",
  ]

  public static var filters: [String: (SwarmNode) -> String] { ["role": \.role] }

  public func tableRow(now: WallTime) -> [String: String] {
    [
      "ID": id, "Hostname": name, "Status": isReady ? "Ready" : "Down",
      "Availability": availability.rawValue.capitalized,
      "ManagerStatus": isManager ? reachability.capitalized : "",
      "EngineVersion": object[at: "status.nodeInfo.kubeletVersion"].plainText,
    ]
  }

  public var inspection: JSONValue {
    let host = object[at: "status.nodeInfo"]
    let description: JSONValue = [
      "Hostname": .string(name),
      "Platform": ["Architecture": host[at: "architecture"], "OS": host[at: "operatingSystem"]],
      "Resources": object[at: "status.capacity"].dockerResources,
      "Engine": ["EngineVersion": host[at: "kubeletVersion"]],
    ]
    return inspectOutput(with: [
      "Spec": [
        "Labels": .dictionary(labels), "Role": .string(role),
        "Availability": .string(availability.rawValue),
      ],
      "Description": description,
      "Status": ["State": isReady ? "ready" : "down", "Addr": .optionalString(ipAddresses.first)],
      "ManagerStatus": isManager ? ["Reachability": .string(reachability)] : .null,
    ])
  }

  private var reachability: String { isReady ? "reachable" : "unreachable" }
}

extension [SwarmNode] {
  /// Finds a node by name or ID. The reference `self` means the node with this host's name, or else
  /// the first manager.
  public func find(_ reference: String, onHost host: String) throws(SwarmError) -> SwarmNode {
    let own = first { $0.name == host } ?? first(where: \.isManager)
    if reference == "self", let own { return own }
    return try findByNameOrID("node", reference)
  }
}
