import JSON
import KubeClientCore

/// Specifies which nodes may run a service's tasks, and how the tasks are spread over them.
struct SwarmPlacement {
  private let constraints: [PlacementConstraint]
  /// The node labels over whose values tasks are spread evenly.
  private var spreadLabels: [String] = []
  private let isOnePerNode: Bool
  private(set) var findings: [ComposeFinding]

  private static let schema = ComposeSchema(
    supported: "constraints preferences max_replicas_per_node")

  init(_ field: ComposeField?) throws(ComposeFinding) {
    findings = field.map(Self.schema.findings(in:)) ?? []
    constraints = try field?["constraints"]?.list().map(PlacementConstraint.init) ?? []
    let limit = field?["max_replicas_per_node"]
    isOnePerNode = try limit?.integer() == 1
    if let limit, try limit.integer() > 1 {
      findings.append(
        limit.warning("values above 1 are not enforced; tasks are spread as evenly as possible"))
    }
    for preference in try field?["preferences"]?.list() ?? [] {
      guard let label = PlacementConstraint.nodeLabel(for: try preference["spread"]?.text() ?? "")
      else {
        throw preference.unexpectedValueError("spread: node.labels.KEY")
      }
      spreadLabels.append(label)
    }
  }

  func isSatisfiable(among nodes: [SwarmNode]) -> Bool {
    let requirements = constraints.map { $0.requirement(among: nodes) }
    return nodes.contains { node in
      node.availability == .active && requirements.allSatisfy { $0.isSatisfied(by: node) }
    }
  }

  /// Sets the affinities and spread constraints of a pod spec. `selector` selects the service's
  /// pods.
  func apply(to pod: inout JSONValue, selector: JSONValue, nodes: [SwarmNode]) {
    let required = "requiredDuringSchedulingIgnoredDuringExecution"
    let undrained = NodeLabelRequirement(label: SwarmMetadata.drained, value: nil, mustMatch: false)
    let expressions = ([undrained] + constraints.map { $0.requirement(among: nodes) }).map(
      \.expression)
    pod[at: "affinity.nodeAffinity.\(required).nodeSelectorTerms"] = [
      ["matchExpressions": .array(expressions)]
    ]
    if isOnePerNode {
      pod[at: "affinity.podAntiAffinity.\(required)"] = [
        ["topologyKey": .string(SwarmNode.nameLabel), "labelSelector": selector]
      ]
    }
    let spreads = (spreadLabels + [SwarmNode.nameLabel]).distinct(by: \.self).map {
      label -> JSONValue in
      [
        "topologyKey": .string(label), "maxSkew": 1, "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": selector, "matchLabelKeys": ["pod-template-hash"],
      ]
    }
    pod[at: "topologySpreadConstraints"] = .array(spreads)
  }
}

/// A condition on nodes, such as `node.labels.disk == ssd`.
private struct PlacementConstraint {
  private let attribute: String
  private let isEqual: Bool
  private let value: String

  private static let labels = [
    "node.hostname": SwarmNode.nameLabel, "node.id": SwarmNode.nameLabel,
    "node.platform.os": "kubernetes.io/os", "node.platform.arch": "kubernetes.io/arch",
  ]

  /// Returns the Node label that corresponds to the attribute.
  static func nodeLabel(for attribute: String) -> String? {
    let prefix = ["node.labels.", "engine.labels."].first(where: attribute.hasPrefix)
    return prefix.map { String(attribute.dropFirst($0.count)) } ?? labels[attribute.lowercased()]
  }

  init(_ field: ComposeField) throws(ComposeFinding) {
    let text = try field.text().filter { !$0.isWhitespace }
    isEqual = !text.contains("!=")
    let sides = text.split(separator: isEqual ? "==" : "!=").map(String.init)
    guard sides.count == 2 else {
      throw field.unexpectedValueError("ATTRIBUTE==VALUE or ATTRIBUTE!=VALUE")
    }
    attribute = sides[0]
    value = attribute.contains(".labels.") ? sides[1] : sides[1].lowercased()
    if attribute == "node.role" {
      guard ["manager", "worker"].contains(value) else {
        throw field.unexpectedValueError("`manager` or `worker` as the value of node.role")
      }
    } else if Self.nodeLabel(for: attribute) == nil {
      throw field.unexpectedValueError(
        "a constraint on node.id, node.hostname, node.role, node.platform.os, "
          + "node.platform.arch or node.labels.KEY")
    }
  }

  func requirement(among nodes: [SwarmNode]) -> NodeLabelRequirement {
    guard let label = Self.nodeLabel(for: attribute) else { return roleRequirement(among: nodes) }
    let translated: String? =
      switch attribute {
      case "node.id": nodes.first { $0.id == value }?.name
      case "node.platform.arch": ["x86_64": "amd64", "aarch64": "arm64"][value]
      default: nil
      }
    return NodeLabelRequirement(label: label, value: translated ?? value, mustMatch: isEqual)
  }

  private func roleRequirement(among nodes: [SwarmNode]) -> NodeLabelRequirement {
    let wantsManager = isEqual == (value == "manager")
    let label = SwarmNode.controlLabel
    let actingManager = nodes.first { $0.isManager && $0.object.objectLabels[label] == nil }
    if let actingManager {
      return NodeLabelRequirement(
        label: SwarmNode.nameLabel, value: actingManager.name, mustMatch: wantsManager)
    }
    return NodeLabelRequirement(label: label, value: nil, mustMatch: wantsManager)
  }
}

/// A label that a Node must have, or must not have.
private struct NodeLabelRequirement {
  let label: String
  /// The required value, or nil for any value.
  let value: String?
  let mustMatch: Bool

  func isSatisfied(by node: SwarmNode) -> Bool {
    let isPresent = node.object.objectLabels[label].map { value == nil || $0 == value } ?? false
    return isPresent == mustMatch
  }

  var expression: JSONValue {
    let key = JSONValue.string(label)
    guard let value else { return ["key": key, "operator": mustMatch ? "Exists" : "DoesNotExist"] }
    return ["key": key, "operator": mustMatch ? "In" : "NotIn", "values": [.string(value)]]
  }
}
