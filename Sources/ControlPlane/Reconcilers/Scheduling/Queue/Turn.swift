import Base
import Objects
import ReconcilerKit

/// The next pod of a line. The least turn is taken first.
struct Turn: Comparable {
  let line: Int
  private(set) var position = 0
  private var seniority: Seniority
  let priority: Int64
  /// The pod cannot go elsewhere, so it must come before one that could take its room: it is
  /// nominated, a volume of it has its place, or a part of its group runs.
  private let isAnchored: Bool
  /// Packing works best with the large pods first. It is 0 for a profile that does not pack.
  private let size: Int64

  init(
    line: Int, first pod: StoredObject, packs: Bool, _ snapshot: ClusterSnapshot,
    _ view: ClusterView
  ) {
    (self.line, seniority, priority) = (line, Seniority(pod), pod.pod?.priority ?? 0)
    isAnchored =
      pod.nominatedNode != nil || VolumeLedger.isAnchored(pod, in: view)
      || PodGroup(pod.meta).flatMap { snapshot.groups[$0.name] } != nil
    let asked = pod.pod?.demands.requests ?? ResourceAmounts()
    let room = (packs ? snapshot.nodes.first?.facts.allocatable : nil) ?? ResourceAmounts()
    size =
      Score.share(asked.cpuMilli, of: room.cpuMilli)
      + Score.share(asked.memoryBytes, of: room.memoryBytes)
  }

  func advanced(to pod: StoredObject) -> Turn {
    var next = self
    (next.position, next.seniority) = (position + 1, Seniority(pod))
    return next
  }

  static func < (left: Turn, right: Turn) -> Bool {
    if left.priority != right.priority { return left.priority > right.priority }
    if left.isAnchored != right.isAnchored { return left.isAnchored }
    return left.size != right.size ? left.size > right.size : left.seniority < right.seniority
  }
}

/// Orders pods by age, the oldest first, and by name where they were made in the same second.
struct Seniority: Comparable {
  private let created: Int64
  private let namespace: String
  private let name: String

  init(_ pod: StoredObject) {
    let key = pod.objectKey
    created = pod.meta.creationTime?.milliseconds ?? .max
    (namespace, name) = (key?.namespace ?? "", key?.name ?? "")
  }

  static func < (left: Seniority, right: Seniority) -> Bool {
    (left.created, left.namespace, left.name) < (right.created, right.namespace, right.name)
  }
}
