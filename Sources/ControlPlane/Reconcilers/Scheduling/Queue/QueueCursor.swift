import Base
import Objects
import ReconcilerKit

/// The position of the next pod in a queue bucket. The lowest cursor is scheduled first.
struct QueueCursor: Comparable {
  let bucket: Int
  private(set) var position = 0
  private var creationOrder: PodCreationSortKey
  let priority: Int64
  /// Whether the pod is nominated, has a volume that is tied to a node, or is in a partly running
  /// group. Such a pod cannot go elsewhere, so it precedes pods that could take its capacity.
  private let isPinned: Bool
  /// The pod's relative size, because bin packing works best with large pods first. 0 for other
  /// profiles.
  private let size: Int64

  init(
    bucket: Int, first pod: StoredObject, packs: Bool, _ snapshot: SchedulerSnapshot,
    _ view: ClusterView
  ) {
    (self.bucket, creationOrder, priority) = (
      bucket, PodCreationSortKey(pod), pod.pod?.priority ?? 0
    )
    isPinned =
      pod.nominatedNode != nil || VolumeBindingTracker.hasNodeBoundVolume(pod, in: view)
      || PodGroup(pod.meta).flatMap { snapshot.groups[$0.name] } != nil
    let requested = pod.pod?.requirements.requests ?? ResourceAmounts()
    let allocatable = (packs ? snapshot.nodes.first?.info.allocatable : nil) ?? ResourceAmounts()
    size =
      ScoreScale.proportionalScore(requested.cpuMilli, of: allocatable.cpuMilli)
      + ScoreScale.proportionalScore(requested.memoryBytes, of: allocatable.memoryBytes)
  }

  func advanced(to pod: StoredObject) -> QueueCursor {
    var next = self
    (next.position, next.creationOrder) = (position + 1, PodCreationSortKey(pod))
    return next
  }

  static func < (left: QueueCursor, right: QueueCursor) -> Bool {
    if left.priority != right.priority { return left.priority > right.priority }
    if left.isPinned != right.isPinned { return left.isPinned }
    return left.size != right.size
      ? left.size > right.size : left.creationOrder < right.creationOrder
  }
}

/// Orders pods by age, oldest first, and by name if they were created in the same second.
struct PodCreationSortKey: Comparable {
  private let created: Int64
  private let namespace: String
  private let name: String

  init(_ pod: StoredObject) {
    let key = pod.objectKey
    created = pod.meta.creationTime?.milliseconds ?? .max
    (namespace, name) = (key?.namespace ?? "", key?.name ?? "")
  }

  static func < (left: PodCreationSortKey, right: PodCreationSortKey) -> Bool {
    (left.created, left.namespace, left.name) < (right.created, right.namespace, right.name)
  }
}
