import JSON
import Objects

/// The template of a DaemonSet, with the tolerations that every daemon gets.
struct DaemonTemplate {
  private let set: StoredObject
  private let template: PodTemplate
  private let demands: PodDemands
  /// The template's `nodeName`, which is empty in most.
  private let onlyNode: String

  /// Says whether a node is to have a daemon.
  enum Fitness {
    case fit
    /// A `NoSchedule` taint keeps new pods away, but one that is there may stay.
    case closed
    case unfit
  }

  init(of set: StoredObject) {
    self.set = set
    var json = set.json["spec"]?["template"]?.object ?? JSONObject()
    json.edit("spec", Self.addTolerations)
    template = PodTemplate(.object(json))
    demands = PodDemands(json["spec"] ?? .null)
    onlyNode = json["spec"]?["nodeName"]?.string ?? ""
  }

  /// A daemon has nowhere else to go, and often is what a node in trouble needs.
  private static func addTolerations(to spec: inout JSONObject) {
    var taints: [(String, Taint.Effect)] = [
      ("not-ready", .noExecute), ("unreachable", .noExecute), ("disk-pressure", .noSchedule),
      ("memory-pressure", .noSchedule), ("pid-pressure", .noSchedule),
      ("unschedulable", .noSchedule),
    ]
    if spec["hostNetwork"] == true { taints.append(("network-unavailable", .noSchedule)) }
    var tolerations = spec["tolerations"]?.array ?? []
    for (name, effect) in taints {
      let added: JSONValue = [
        "key": .string("node.kubernetes.io/\(name)"), "operator": "Exists",
        "effect": .string(effect.rawValue),
      ]
      let place = tolerations.firstIndex { given in
        ["key", "operator", "effect"].allSatisfy { given[$0] == added[$0] }
      }
      if let place { tolerations[place] = added } else { tolerations.append(added) }
    }
    spec["tolerations"] = .array(tolerations)
  }

  func fitness(of node: StoredObject) -> Fitness {
    guard let state = NodeState(node), onlyNode.isEmpty || onlyNode == state.name else {
      return .unfit
    }
    if StandingFilters.refusal(of: demands, by: state) == nil { return .fit }
    let evicting = demands.untolerated(state.facts.taints) { $0 == .noExecute }
    return evicting == nil && demands.selects(node.meta) ? .closed : .unfit
  }

  /// Returns the pod for a node. The node's name takes the place of the required node affinity,
  /// which the node is known to meet.
  func pod(
    named name: String, on node: String, revision: ControllerRevision, annotations: [String: String]
  ) -> JSONObject {
    var labels = [ControllerRevision.podLabel: revision.label]
    labels["pod-template-generation"] =
      set.meta.annotations["deprecated.daemonset.template.generation"]
    let field: JSONValue = ["key": "metadata.name", "operator": "In", "values": .strings([node])]
    let pin: JSONValue = ["nodeSelectorTerms": [["matchFields": [field]]]]
    var pod = template.pod(named: name, of: set, labels: labels, annotations: annotations)
    pod.edit("spec") { spec in
      spec.edit("affinity") { affinity in
        affinity.edit("nodeAffinity") { $0["requiredDuringSchedulingIgnoredDuringExecution"] = pin }
      }
    }
    return pod
  }
}
