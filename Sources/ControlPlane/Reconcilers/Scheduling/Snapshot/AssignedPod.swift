import Base
import Objects

/// A pod that takes room on a node, or for which a plan holds room there.
struct AssignedPod {
  var pod: StoredObject
  let name: String
  let requirements: PodRequirements
  let priority: Int64
  let podClass: PodClass
  let siblings: Siblings?
  let group: PodGroup.Name?

  /// `state` is for a pod that is not being deleted.
  init(_ pod: StoredObject, state: PodClass.State = .active) {
    let (meta, info) = (pod.meta, pod.pod)
    (self.pod, name) = (pod, pod.objectKey?.name ?? "")
    requirements = info?.requirements ?? .none
    priority = info?.priority ?? 0
    podClass = PodClass(
      namespace: meta.namespace, labels: meta.labels, interPodTerms: info?.affinityRules,
      state: meta.isBeingDeleted ? .terminating : state)
    siblings = Siblings(meta)
    group = PodGroup(meta)?.name
  }

  /// Returns nil for a pod that has no node or has ended.
  init?(bound pod: StoredObject?) {
    guard let pod, let info = pod.pod, !info.node.isEmpty, !info.isTerminal else { return nil }
    self.init(pod)
  }

  /// Empty while room is only held for the pod.
  var node: String { pod.indexFields.node }

  /// Tells whether both mean the same to every other pod.
  func isEquivalent(_ other: AssignedPod) -> Bool {
    node == other.node && requirements == other.requirements && priority == other.priority
      && podClass == other.podClass && siblings == other.siblings && group == other.group
  }
}

/// Pods that no affinity and no spread constraint can tell apart. A term is matched against each
/// cohort, and not against each pod.
final class PodClass: Hashable, Sendable {
  let namespace: String
  let labels: [String: String]
  let interPodTerms: PodAffinityRules?
  let state: State
  /// Computed once, because a cohort is a member of many sets.
  private let digest = Memo<Int>()

  init(namespace: String, labels: [String: String], interPodTerms: PodAffinityRules?, state: State)
  {
    (self.namespace, self.labels) = (namespace, labels)
    (self.interPodTerms, self.state) = (interPodTerms, state)
  }

  static func == (left: PodClass, right: PodClass) -> Bool {
    left === right
      || left.state == right.state && left.namespace == right.namespace
        && left.labels == right.labels && left.interPodTerms == right.interPodTerms
  }

  func hash(into hasher: inout Hasher) {
    let digest = digest.value {
      var hasher = Hasher()
      hasher.combine(namespace)
      hasher.combine(labels)
      hasher.combine(interPodTerms)
      return hasher.finalize()
    }
    hasher.combine(digest)
  }

  enum State {
    case active
    /// The pod is being deleted.
    case terminating
    /// The pod waits for its victims to go. Others keep away from it, but cannot rely on it.
    case nominated
  }
}

/// Pods that do the same work, so that losing one node must not lose them all.
enum Siblings: Hashable {
  /// Those of one controller.
  case owner(uid: String)
  /// Pods without a controller: those of a namespace with the same labels.
  case labels([String: String], namespace: String)

  /// Nil for a pod that is like no other.
  init?(_ pod: ObjectMeta) {
    if let owner = pod.controller {
      self = .owner(uid: owner.uid)
    } else if !pod.labels.isEmpty {
      self = .labels(pod.labels, namespace: pod.namespace)
    } else {
      return nil
    }
  }
}
