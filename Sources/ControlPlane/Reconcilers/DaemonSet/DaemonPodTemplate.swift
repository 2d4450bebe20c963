import JSON
import Objects

/// The template of a DaemonSet, with the tolerations that every daemon gets.
struct DaemonPodTemplate {
  private let set: StoredObject
  private let template: CoreV1.PodTemplateSpec
  private let requirements: PodRequirements
  /// The template's `nodeName`, which is usually empty.
  private let onlyNode: String

  /// Whether a node should run a daemon pod.
  enum NodeEligibility {
    case eligible
    /// A `NoSchedule` taint prevents new pods, but an existing pod may stay.
    case existingPodsOnly
    case ineligible
  }

  init(of set: StoredObject) {
    self.set = set
    var template = AppsV1.DaemonSet(set).spec.template
    Self.addTolerations(to: &template.spec)
    self.template = template
    requirements = PodRequirements(template.spec)
    onlyNode = template.spec.nodeName
  }

  /// Adds the tolerations that every daemon pod gets, because it cannot move to another node, and
  /// an unhealthy node may need it to recover.
  private static func addTolerations(to spec: inout CoreV1.PodSpec) {
    var taints: [(String, Taint.Effect)] = [
      ("not-ready", .noExecute), ("unreachable", .noExecute), ("disk-pressure", .noSchedule),
      ("memory-pressure", .noSchedule), ("pid-pressure", .noSchedule),
      ("unschedulable", .noSchedule),
    ]
    if spec.hostNetwork { taints.append(("network-unavailable", .noSchedule)) }
    var tolerations = spec.tolerations
    for (name, effect) in taints {
      let added = CoreV1.Toleration {
        ($0.key, $0.operator, $0.effect) = ("node.kubernetes.io/\(name)", "Exists", effect.rawValue)
      }
      let index = tolerations.firstIndex {
        ($0.key, $0.operator, $0.effect) == (added.key, added.operator, added.effect)
      }
      if let index { tolerations[index] = added } else { tolerations.append(added) }
    }
    spec.tolerations = tolerations
  }

  func eligibility(of node: StoredObject) -> NodeEligibility {
    guard let state = NodeState(node), onlyNode.isEmpty || onlyNode == state.name else {
      return .ineligible
    }
    if NodePropertyFilters.firstFailure(of: requirements, by: state) == nil { return .eligible }
    let evicting = requirements.firstUntoleratedTaint(state.info.taints) { $0 == .noExecute }
    return evicting == nil && requirements.selects(node.meta) ? .existingPodsOnly : .ineligible
  }

  /// Returns the pod for a node. A match on the node's name replaces the required node affinity,
  /// which the node is known to meet.
  func makePod(
    named name: String, on node: String, revision: ControllerRevision, annotations: [String: String]
  ) -> CoreV1.Pod {
    var labels = [ControllerRevision.podLabel: revision.label]
    labels["pod-template-generation"] =
      set.meta.annotations["deprecated.daemonset.template.generation"]
    var pod = template.makePod(named: name, of: set, labels: labels, annotations: annotations)
    var affinity = pod.spec.affinity ?? .empty
    var nodeAffinity = affinity.nodeAffinity ?? .empty
    nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution = CoreV1.NodeSelector {
      $0.nodeSelectorTerms = [.init(nodeName: node)]
    }
    affinity.nodeAffinity = nodeAffinity
    pod.spec.affinity = affinity
    return pod
  }
}
