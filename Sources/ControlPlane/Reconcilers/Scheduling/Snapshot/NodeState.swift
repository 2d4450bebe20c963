import Base
import JSON
import Objects

/// One node and the resources that its pods use.
struct NodeState {
  /// Stored indirectly, so that passing a node to a filter or a score retains only one reference.
  @Indirect private var contents: Contents
  /// The snapshot version of the last change to this node.
  var version = 0

  static let zoneLabel = "topology.kubernetes.io/zone"
  private static let hostLabel = "kubernetes.io/hostname"

  private struct Contents {
    var podCount: Int64 = 0
    var requested = ResourceAmounts()
    var scoredCPUMilli: Int64 = 0
    var scoredMemoryBytes: Int64 = 0
    let info: NodeSummary
    let zone: String?
    let images: [String: Int64]
    let host: String?
    let name: String
    let meta: ObjectMeta
    var object: StoredObject
    var assignedPods: [AssignedPod] = []
    var ports: [HostPort] = []

    mutating func addRequests(_ requirements: PodRequirements) {
      podCount += 1
      requested.add(requirements.requests)
      scoredCPUMilli = saturatingSum(scoredCPUMilli, requirements.scoredCPUMilli)
      scoredMemoryBytes = saturatingSum(scoredMemoryBytes, requirements.scoredMemoryBytes)
      if !requirements.hostPorts.isEmpty { ports += requirements.hostPorts }
    }

    /// Computes the sums from `assignedPods`. They saturate, so they cannot be decremented.
    mutating func recomputeRequests() {
      (podCount, scoredCPUMilli, scoredMemoryBytes) = (0, 0, 0)
      (requested, ports) = (ResourceAmounts(), [])
      for index in assignedPods.indices { addRequests(assignedPods[index].requirements) }
    }
  }

  init?(_ object: StoredObject) {
    guard let info = object.node, let key = object.objectKey else { return nil }
    var images: [String: Int64] = [:]
    for image in CoreV1.Node(object).status.images {
      for name in image.names { images[name] = max(0, image.sizeBytes) }
    }
    let meta = object.meta
    _contents = Indirect(
      wrappedValue: Contents(
        info: info, zone: meta.labels[Self.zoneLabel], images: images,
        host: meta.labels[Self.hostLabel], name: key.name, meta: meta, object: object))
  }

  /// The latest Node object. A bind compares it, so it is updated with every write.
  var object: StoredObject {
    get { contents.object }
    set { contents.object = newValue }
  }

  /// The name from the key, which the object's metadata might contradict.
  var name: String { contents.name }
  var meta: ObjectMeta { contents.meta }
  var info: NodeSummary { contents.info }
  var zone: String? { contents.zone }
  /// The sizes of its images in bytes, under each of their names.
  var images: [String: Int64] { contents.images }
  var assignedPods: [AssignedPod] { contents.assignedPods }
  var podCount: Int64 { contents.podCount }
  var requested: ResourceAmounts { contents.requested }
  /// Like `requested`, but with a small default for containers without requests. Used for scores.
  var scoredCPUMilli: Int64 { contents.scoredCPUMilli }
  var scoredMemoryBytes: Int64 { contents.scoredMemoryBytes }
  var ports: [HostPort] { contents.ports }

  /// The two most common labels are cached.
  func topologyDomain(_ key: String) -> String? {
    if key.hasSameBytes(of: Self.zoneLabel) { return zone }
    return key.hasSameBytes(of: Self.hostLabel) ? contents.host : meta.labels[key]
  }

  /// Returns whether every filter gives the same result for both nodes, given the same pods.
  func isEquivalentForFilters(_ other: NodeState) -> Bool {
    info.taints == other.info.taints && info.isUnschedulable == other.info.isUnschedulable
      && hasSameCapacity(of: other) && meta.labels == other.meta.labels
  }

  func hasSameCapacity(of other: NodeState) -> Bool {
    info.allocatable == other.info.allocatable && info.podsMax == other.info.podsMax
  }

  mutating func add(_ assigned: AssignedPod) {
    contents.assignedPods.append(assigned)
    contents.addRequests(assigned.requirements)
  }

  mutating func remove(_ pod: StoreKey) -> AssignedPod? {
    guard let index = index(of: pod) else { return nil }
    let assigned = contents.assignedPods.remove(at: index)
    contents.recomputeRequests()
    return assigned
  }

  /// Replaces a pod with a newer, equivalent version.
  mutating func replacePod(_ pod: StoredObject) {
    guard let index = index(of: pod.key) else { return }
    contents.assignedPods[index].pod = pod
  }

  private func index(of pod: StoreKey) -> Int? {
    guard case .object(let key) = pod else { return nil }
    // Compare the name first: it distinguishes nearly all pods, and needs no copy of the key.
    let pods = assignedPods
    return pods.indices.last { pods[$0].name == key.name && pods[$0].pod.key == pod }
  }
}

/// Returns the sum, or the largest value on overflow.
func saturatingSum(_ left: Int64, _ right: Int64) -> Int64 {
  let (sum, overflow) = left.addingReportingOverflow(right)
  return overflow ? .max : sum
}
