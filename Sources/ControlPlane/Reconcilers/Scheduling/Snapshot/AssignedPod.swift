import Base
import Objects

/// A pod that takes room on a node, or for which a plan holds room there.
struct AssignedPod {
  var pod: StoredObject
  let name: String
  let demands: PodDemands
  let priority: Int64
  let cohort: Cohort
  let siblings: Siblings?
  let group: PodGroup.Name?

  /// `standing` is for a pod that is not being deleted.
  init(_ pod: StoredObject, standing: Cohort.Standing = .staying) {
    let (meta, facts) = (pod.meta, pod.pod)
    (self.pod, name) = (pod, pod.objectKey?.name ?? "")
    demands = facts?.demands ?? .none
    priority = facts?.priority ?? 0
    cohort = Cohort(
      namespace: meta.namespace, labels: meta.labels, neighbours: facts?.neighbours,
      standing: meta.isBeingDeleted ? .leaving : standing)
    siblings = Siblings(meta)
    group = PodGroup(meta)?.name
  }

  /// Returns nil for a pod that has no node or has ended.
  init?(bound pod: StoredObject?) {
    guard let pod, let facts = pod.pod, !facts.node.isEmpty, !facts.hasEnded else { return nil }
    self.init(pod)
  }

  /// Empty while room is only held for the pod.
  var node: String { pod.ties.node }

  /// Tells whether both mean the same to every other pod.
  func isAlike(_ other: AssignedPod) -> Bool {
    node == other.node && demands == other.demands && priority == other.priority
      && cohort == other.cohort && siblings == other.siblings && group == other.group
  }
}

/// Pods that no affinity and no spread constraint can tell apart. A term is matched against each
/// cohort, and not against each pod.
final class Cohort: Hashable, Sendable {
  let namespace: String
  let labels: [String: String]
  let neighbours: PodNeighbours?
  let standing: Standing
  /// Computed once, because a cohort is a member of many sets.
  private let digest = Memo<Int>()

  init(namespace: String, labels: [String: String], neighbours: PodNeighbours?, standing: Standing)
  {
    (self.namespace, self.labels) = (namespace, labels)
    (self.neighbours, self.standing) = (neighbours, standing)
  }

  static func == (left: Cohort, right: Cohort) -> Bool {
    left === right
      || left.standing == right.standing && left.namespace == right.namespace
        && left.labels == right.labels && left.neighbours == right.neighbours
  }

  func hash(into hasher: inout Hasher) {
    let digest = digest.value {
      var hasher = Hasher()
      hasher.combine(namespace)
      hasher.combine(labels)
      hasher.combine(neighbours)
      return hasher.finalize()
    }
    hasher.combine(digest)
  }

  enum Standing {
    case staying
    /// The pod is being deleted.
    case leaving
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
