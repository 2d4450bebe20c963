import Base
import JSON
import KubeClientCore

/// An app's placement constraints. Mesos agent attributes map to node labels.
struct MarathonPlacement: Equatable {
  private var nodeRequirements: [JSONValue] = []
  /// The node labels whose values must be unique, the same, or evenly spread among the tasks.
  private var uniqueLabels: [String] = []
  private var sharedLabels: [String] = []
  private var spreadLabels: [String] = []

  private static let builtInLabels = [
    "hostname": "kubernetes.io/hostname", "@hostname": "kubernetes.io/hostname",
    "@zone": "topology.kubernetes.io/zone", "@region": "topology.kubernetes.io/region",
  ]

  init(_ constraints: MarathonField) {
    for constraint in constraints.elements { readConstraint(constraint) }
  }

  /// Returns the pod spec fields for the constraints. `peers` are the labels that select the pods
  /// to which the constraints apply.
  func podFields(peers: JSONValue) -> JSONValue {
    func podAffinityTerm(_ label: String) -> JSONValue {
      ["topologyKey": .string(label), "labelSelector": ["matchLabels": peers]]
    }
    func requiredAffinity(_ rule: JSONValue, unless isEmpty: Bool) -> JSONValue {
      isEmpty ? .null : ["requiredDuringSchedulingIgnoredDuringExecution": rule]
    }
    let nodes: JSONValue = ["nodeSelectorTerms": [["matchExpressions": .array(nodeRequirements)]]]
    let even: JSONValue = ["maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule"]
    return [
      "affinity": [
        "nodeAffinity": requiredAffinity(nodes, unless: nodeRequirements.isEmpty),
        "podAffinity": requiredAffinity(
          .array(sharedLabels.map(podAffinityTerm)), unless: sharedLabels.isEmpty),
        "podAntiAffinity": requiredAffinity(
          .array(uniqueLabels.map(podAffinityTerm)), unless: uniqueLabels.isEmpty),
      ],
      "topologySpreadConstraints": .array(spreadLabels.map { podAffinityTerm($0).replacing(even) }),
    ]
  }

  private mutating func readConstraint(_ constraint: MarathonField) {
    let words = constraint.texts
    guard (2...3).contains(words.count) else {
      return constraint.reject(
        "must be an array of a field name, an operator and an optional value")
    }
    let label = Self.builtInLabels[words[0]] ?? words[0]
    switch (words[1], words.dropFirst(2).joined()) {
    case ("UNIQUE", _), ("MAX_PER", "1"): uniqueLabels.append(label)
    case ("CLUSTER", ""): sharedLabels.append(label)
    case ("GROUP_BY", _): spreadLabels.append(label)
    case ("CLUSTER", let value), ("IS", let value): addNodeRequirement(label, "In", [value])
    case ("LIKE", let pattern), ("UNLIKE", let pattern):
      guard let values = Self.parseAlternatives(in: pattern) else {
        return constraint.reject("is not supported with this pattern: list the values, as in a|b|c")
      }
      addNodeRequirement(label, words[1] == "LIKE" ? "In" : "NotIn", values)
    case ("MAX_PER", _): constraint.reject("is not supported with a value above 1: use GROUP_BY")
    default:
      constraint.reject(
        "must have the operator UNIQUE, CLUSTER, IS, GROUP_BY, LIKE, UNLIKE or MAX_PER")
    }
  }

  private mutating func addNodeRequirement(
    _ label: String, _ relation: JSONValue, _ values: [String]
  ) {
    nodeRequirements.append([
      "key": .string(label), "operator": relation, "values": .stringArray(values),
    ])
  }

  /// Parses `a|b` or `(a|b)`. A dot is literal, because users write host names that way.
  private static func parseAlternatives(in pattern: String) -> [String]? {
    var list = pattern.split(separator: "\\.").joined(separator: ".")[...]
    if list.hasPrefix("("), list.hasSuffix(")") { list = list.dropFirst().dropLast() }
    guard list.allSatisfy({ $0.isLetter || $0.isNumber || "|.-_".contains($0) }) else { return nil }
    return list.split(byte: "|").map(String.init)
  }
}
