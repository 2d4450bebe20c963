import Base
import JSON
import Objects

/// One node and what its pods take of it.
struct NodeState {
  /// A bind compares this, so it follows every write of the Node.
  var object: StoredObject
  private let outline: Outline
  private(set) var residents: [AssignedPod] = []
  private(set) var requested = ResourceAmounts()
  /// As `requested`, but containers that ask for nothing count a little: for scores.
  private(set) var scoredCPUMilli: Int64 = 0
  private(set) var scoredMemoryBytes: Int64 = 0
  private(set) var ports: [HostPort] = []
  /// The number of the snapshot's last change to this node.
  var version = 0

  static let zoneLabel = "topology.kubernetes.io/zone"
  private static let hostLabel = "kubernetes.io/hostname"

  /// No placement changes this part. It is one reference, as a search copies every state it sees.
  private final class Outline: Sendable {
    let name: String
    let meta: ObjectMeta
    let facts: NodeFacts
    let zone: String?
    let host: String?
    let images: [String: Int64]

    init(_ object: StoredObject, _ name: String, _ facts: NodeFacts) {
      (self.name, self.facts, meta) = (name, facts, object.meta)
      (zone, host) = (meta.labels[zoneLabel], meta.labels[hostLabel])
      var images: [String: Int64] = [:]
      for image in CoreV1.Node(object).status.images {
        for name in image.names { images[name] = max(0, image.sizeBytes) }
      }
      self.images = images
    }
  }

  init?(_ object: StoredObject) {
    guard let facts = object.node, let key = object.objectKey else { return nil }
    (self.object, outline) = (object, Outline(object, key.name, facts))
  }

  /// The name is the key's. The object might say another of itself.
  var name: String { outline.name }
  var meta: ObjectMeta { outline.meta }
  var facts: NodeFacts { outline.facts }
  var zone: String? { outline.zone }
  /// The sizes of its images in bytes, under each of their names.
  var images: [String: Int64] { outline.images }

  /// Returns the value of a topology's label. The two that nearly all pods use need no look-up.
  func domain(_ key: String) -> String? {
    if key.hasBytes(of: Self.zoneLabel) { return outline.zone }
    return key.hasBytes(of: Self.hostLabel) ? outline.host : outline.meta.labels[key]
  }

  var podCount: Int64 { Int64(residents.count) }

  /// Returns whether every filter says the same of both nodes, given the same pods.
  func filtersAlike(_ other: NodeState) -> Bool {
    facts.taints == other.facts.taints && facts.isUnschedulable == other.facts.isUnschedulable
      && hasRoom(of: other) && meta.labels == other.meta.labels
  }

  func hasRoom(of other: NodeState) -> Bool {
    facts.allocatable == other.facts.allocatable && facts.podsMax == other.facts.podsMax
  }

  mutating func add(_ resident: AssignedPod) {
    residents.append(resident)
    count(resident.demands)
  }

  /// Takes a pod off the node and returns it; nil if it was not there.
  mutating func remove(_ pod: StoreKey) -> AssignedPod? {
    guard let place = place(of: pod) else { return nil }
    let resident = residents.remove(at: place)
    // Sums stop at the largest number, so nothing can be subtracted from them.
    (requested, scoredCPUMilli, scoredMemoryBytes, ports) = (ResourceAmounts(), 0, 0, [])
    for place in residents.indices { count(residents[place].demands) }
    return resident
  }

  /// Takes a newer state of a pod that means the same to others.
  mutating func refresh(_ pod: StoredObject) {
    guard let place = place(of: pod.key) else { return }
    residents[place].pod = pod
  }

  private func place(of pod: StoreKey) -> Int? {
    guard case .object(let key) = pod else { return nil }
    // The name tells nearly all pods apart, and is compared without a copy of the key.
    return residents.indices.last { residents[$0].name == key.name && residents[$0].pod.key == pod }
  }

  private mutating func count(_ demands: PodDemands) {
    requested.add(demands.requests)
    scoredCPUMilli = saturatingSum(scoredCPUMilli, demands.scoredCPUMilli)
    scoredMemoryBytes = saturatingSum(scoredMemoryBytes, demands.scoredMemoryBytes)
    if !demands.hostPorts.isEmpty { ports += demands.hostPorts }
  }
}

/// The sum, or the largest number where it does not fit.
func saturatingSum(_ left: Int64, _ right: Int64) -> Int64 {
  let (sum, overflow) = left.addingReportingOverflow(right)
  return overflow ? .max : sum
}
