import Base
import JSON
import Objects

/// One node and the resources that its pods use.
struct NodeState {
  /// The latest Node object. A bind compares it, so it is updated with every write.
  var object: StoredObject
  private let fixed: StaticProperties
  private(set) var assignedPods: [AssignedPod] = []
  private(set) var requested = ResourceAmounts()
  /// Like `requested`, but with a small default for containers without requests. Used for scores.
  private(set) var scoredCPUMilli: Int64 = 0
  private(set) var scoredMemoryBytes: Int64 = 0
  private(set) var ports: [HostPort] = []
  /// The snapshot version of the last change to this node.
  var version = 0

  static let zoneLabel = "topology.kubernetes.io/zone"
  private static let hostLabel = "kubernetes.io/hostname"

  /// The node properties that do not depend on its pods. This is a class, because the scheduler
  /// copies every `NodeState` that it examines.
  private final class StaticProperties: Sendable {
    let name: String
    let meta: ObjectMeta
    let info: NodeSummary
    let zone: String?
    let host: String?
    let images: [String: Int64]

    init(_ object: StoredObject, _ name: String, _ info: NodeSummary) {
      (self.name, self.info, meta) = (name, info, object.meta)
      (zone, host) = (meta.labels[zoneLabel], meta.labels[hostLabel])
      var images: [String: Int64] = [:]
      for image in CoreV1.Node(object).status.images {
        for name in image.names { images[name] = max(0, image.sizeBytes) }
      }
      self.images = images
    }
  }

  init?(_ object: StoredObject) {
    guard let info = object.node, let key = object.objectKey else { return nil }
    (self.object, fixed) = (object, StaticProperties(object, key.name, info))
  }

  /// The name from the key, which the object's metadata might contradict.
  var name: String { fixed.name }
  var meta: ObjectMeta { fixed.meta }
  var info: NodeSummary { fixed.info }
  var zone: String? { fixed.zone }
  /// The sizes of its images in bytes, under each of their names.
  var images: [String: Int64] { fixed.images }

  /// The two most common labels are cached.
  func topologyDomain(_ key: String) -> String? {
    if key.hasSameBytes(of: Self.zoneLabel) { return fixed.zone }
    return key.hasSameBytes(of: Self.hostLabel) ? fixed.host : fixed.meta.labels[key]
  }

  var podCount: Int64 { Int64(assignedPods.count) }

  /// Returns whether every filter gives the same result for both nodes, given the same pods.
  func isEquivalentForFilters(_ other: NodeState) -> Bool {
    info.taints == other.info.taints && info.isUnschedulable == other.info.isUnschedulable
      && hasSameCapacity(of: other) && meta.labels == other.meta.labels
  }

  func hasSameCapacity(of other: NodeState) -> Bool {
    info.allocatable == other.info.allocatable && info.podsMax == other.info.podsMax
  }

  mutating func add(_ assigned: AssignedPod) {
    assignedPods.append(assigned)
    addRequests(assigned.requirements)
  }

  mutating func remove(_ pod: StoreKey) -> AssignedPod? {
    guard let index = index(of: pod) else { return nil }
    let assigned = assignedPods.remove(at: index)
    // The sums saturate, so they are recomputed instead of decremented.
    (requested, scoredCPUMilli, scoredMemoryBytes, ports) = (ResourceAmounts(), 0, 0, [])
    for index in assignedPods.indices { addRequests(assignedPods[index].requirements) }
    return assigned
  }

  /// Replaces a pod with a newer, equivalent version.
  mutating func replacePod(_ pod: StoredObject) {
    guard let index = index(of: pod.key) else { return }
    assignedPods[index].pod = pod
  }

  private func index(of pod: StoreKey) -> Int? {
    guard case .object(let key) = pod else { return nil }
    // Compare the name first: it distinguishes nearly all pods, and needs no copy of the key.
    return assignedPods.indices.last {
      assignedPods[$0].name == key.name && assignedPods[$0].pod.key == pod
    }
  }

  private mutating func addRequests(_ requirements: PodRequirements) {
    requested.add(requirements.requests)
    scoredCPUMilli = saturatingSum(scoredCPUMilli, requirements.scoredCPUMilli)
    scoredMemoryBytes = saturatingSum(scoredMemoryBytes, requirements.scoredMemoryBytes)
    if !requirements.hostPorts.isEmpty { ports += requirements.hostPorts }
  }
}

/// Returns the sum, or the largest value on overflow.
func saturatingSum(_ left: Int64, _ right: Int64) -> Int64 {
  let (sum, overflow) = left.addingReportingOverflow(right)
  return overflow ? .max : sum
}
