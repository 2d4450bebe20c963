import Base
import Objects
import ReconcilerKit

/// The next pod of a line. The least turn is taken first.
struct QueueCursor: Comparable {
  let bucket: Int
  private(set) var position = 0
  private var creationOrder: CreationOrder
  let priority: Int64
  /// The pod cannot go elsewhere, so it must come before one that could take its room: it is
  /// nominated, a volume of it has its place, or a part of its group runs.
  private let isPinned: Bool
  /// Packing works best with the large pods first. It is 0 for a profile that does not pack.
  private let size: Int64

  init(
    bucket: Int, first pod: StoredObject, packs: Bool, _ snapshot: SchedulerSnapshot,
    _ view: ClusterView
  ) {
    (self.bucket, creationOrder, priority) = (bucket, CreationOrder(pod), pod.pod?.priority ?? 0)
    isPinned =
      pod.nominatedNode != nil || VolumeBindingTracker.isPinned(pod, in: view)
      || PodGroup(pod.meta).flatMap { snapshot.groups[$0.name] } != nil
    let requested = pod.pod?.requirements.requests ?? ResourceAmounts()
    let allocatable = (packs ? snapshot.nodes.first?.info.allocatable : nil) ?? ResourceAmounts()
    size =
      Score.share(requested.cpuMilli, of: allocatable.cpuMilli)
      + Score.share(requested.memoryBytes, of: allocatable.memoryBytes)
  }

  func advanced(to pod: StoredObject) -> QueueCursor {
    var next = self
    (next.position, next.creationOrder) = (position + 1, CreationOrder(pod))
    return next
  }

  static func < (left: QueueCursor, right: QueueCursor) -> Bool {
    if left.priority != right.priority { return left.priority > right.priority }
    if left.isPinned != right.isPinned { return left.isPinned }
    return left.size != right.size
      ? left.size > right.size : left.creationOrder < right.creationOrder
  }
}

/// Orders pods by age, the oldest first, and by name where they were made in the same second.
struct CreationOrder: Comparable {
  private let created: Int64
  private let namespace: String
  private let name: String

  init(_ pod: StoredObject) {
    let key = pod.objectKey
    created = pod.meta.creationTime?.milliseconds ?? .max
    (namespace, name) = (key?.namespace ?? "", key?.name ?? "")
  }

  static func < (left: CreationOrder, right: CreationOrder) -> Bool {
    (left.created, left.namespace, left.name) < (right.created, right.namespace, right.name)
  }
}
