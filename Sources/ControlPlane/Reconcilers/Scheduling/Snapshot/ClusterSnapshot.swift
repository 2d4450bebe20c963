import Objects
import ReconcilerKit

/// The nodes with what is taken of each, kept up change by change. A node's *place* is its index in
/// `nodes`, which holds until a node goes.
struct ClusterSnapshot {
  private(set) var nodes: [NodeState] = []
  private(set) var places: [String: Int] = [:]
  /// How many pods of each cohort are at each place.
  private(set) var cohorts: [Cohort: [Int: Int64]] = [:]
  /// The cohorts whose affinities may bear on other pods.
  private(set) var minding: Set<Cohort> = []
  private var cohortIndex = CohortIndex()
  private(set) var crowds: [Siblings: Crowd] = [:]
  /// How many pods have each priority.
  private(set) var priorities: [Int64: Int64] = [:]
  /// How many pods of each group have a node and stay.
  private(set) var groups: [PodGroup.Name: Int64] = [:]
  /// How many nodes have each image.
  private(set) var imageHolders: [String: Int64] = [:]
  private(set) var namespaceLabels: [String: [String: String]] = [:]
  /// The last readable state of the pods whose keys are unreadable. They keep running.
  private var unreadablePods: [StoreKey: AssignedPod] = [:]
  /// Counts the changes to nodes.
  private(set) var version = 0
  /// The places of the latest changes, the last of which has the number `version`.
  private var journal: [Int] = []

  /// Where siblings are.
  struct Crowd: Equatable {
    var byPlace: [Int: Int64] = [:]
    var byZone: [String: Int64] = [:]
  }

  init() {}

  init(_ view: ClusterView) {
    for object in view.objects(.namespace) { follow(old: nil, new: object, in: view) }
    for object in view.objects(.node) {
      view.beginProcessing(.key(object.key))
      follow(old: nil, new: object, in: view)
    }
  }

  func node(named name: String) -> NodeState? { places[name].map { nodes[$0] } }

  /// Returns at least the cohorts that a term of this one selects, or whose terms select this one.
  func cohorts(near cohort: Cohort) -> [Cohort] {
    cohortIndex.candidates(for: cohort).map(Array.init) ?? Array(cohorts.keys)
  }

  func hasPod(below priority: Int64) -> Bool { priorities.keys.contains { $0 < priority } }

  /// Returns the places that have changed since a version; nil if that was too long ago.
  func changes(since earlier: Int) -> ArraySlice<Int>? {
    version - earlier <= journal.count ? journal.suffix(version - earlier) : nil
  }

  // MARK: - Pods

  mutating func add(_ resident: AssignedPod, at place: Int) {
    nodes[place].add(resident)
    count(resident, at: place, by: 1)
  }

  mutating func remove(_ pod: StoreKey, at place: Int) {
    if let resident = nodes[place].remove(pod) { count(resident, at: place, by: -1) }
  }

  private mutating func count(_ resident: AssignedPod, at place: Int, by step: Int64) {
    let cohort = resident.cohort
    let known = cohorts.count
    cohorts[cohort, default: [:]].count(place, by: step)
    if step < 0, cohorts[cohort]?.isEmpty == true {
      cohorts[cohort] = nil
      minding.remove(cohort)
      cohortIndex.remove(cohort)
    } else if cohorts.count > known {
      if cohort.neighbours?.hasAffinities == true { minding.insert(cohort) }
      cohortIndex.insert(cohort)
    }
    priorities.count(resident.priority, by: step)
    if let group = resident.group, cohort.standing == .staying { groups.count(group, by: step) }
    if let siblings = resident.siblings, cohort.standing != .leaving {
      crowds[siblings, default: Crowd()].byPlace.count(place, by: step)
      if let zone = nodes[place].zone { crowds[siblings]?.byZone.count(zone, by: step) }
      if step < 0, crowds[siblings]?.byPlace.isEmpty == true { crowds[siblings] = nil }
    }
    touch(place)
  }

  private mutating func touch(_ place: Int) {
    // Whoever has to read so many changes can as well look at every node.
    if journal.count > 4 * nodes.count + 64 { journal.removeAll(keepingCapacity: true) }
    journal.append(place)
    version += 1
    if place < nodes.count { nodes[place].version = version }
  }

  // MARK: - Following the view

  mutating func follow(old: StoredObject?, new: StoredObject?, in view: ClusterView) {
    guard let key = (new ?? old)?.objectKey else { return }
    switch key.kind {
    case .pod:
      let before = unreadablePods.removeValue(forKey: .object(key)) ?? AssignedPod(bound: old)
      guard !view.isUnreadable(.object(key)) else { return unreadablePods[.object(key)] = before }
      replace(before, by: AssignedPod(bound: new))
    case .node: replaceNode(named: key.name, by: new.flatMap(NodeState.init), in: view)
    case .namespace: namespaceLabels[key.name] = new?.meta.labels
    default: break
    }
  }

  /// Removes and returns the unreadable pods whose keys were deleted. No change reports them.
  mutating func removeDeletedUnreadablePods(in view: ClusterView) -> [AssignedPod] {
    let deleted = unreadablePods.values.filter { !view.isUnreadable($0.pod.key) }
    for resident in deleted { follow(old: resident.pod, new: nil, in: view) }
    return deleted
  }

  private mutating func replace(_ old: AssignedPod?, by new: AssignedPod?) {
    if let old, let new, old.isAlike(new) {
      if let place = places[new.node] { nodes[place].refresh(new.pod) }
      return
    }
    if let old, let place = places[old.node] { remove(old.pod.key, at: place) }
    guard let new, let place = places[new.node] else { return }
    // A node that came in the same Txn has brought the pod already.
    remove(new.pod.key, at: place)
    add(new, at: place)
  }

  private mutating func replaceNode(named name: String, by new: NodeState?, in view: ClusterView) {
    if let place = places[name] {
      if let new, new.filtersAlike(nodes[place]), new.images == nodes[place].images {
        return nodes[place].object = new.object
      }
      let last = nodes.count - 1
      vacate(place)
      if place < last {
        let moved = nodes[last]
        vacate(last)
        if let empty = NodeState(moved.object) { settle(empty, moved.residents, at: place) }
      }
      nodes.removeLast()
      touch(last)
    }
    guard let new else { return }
    nodes.append(new)
    let readable = view.pods(onNode: name).compactMap(AssignedPod.init(bound:))
    settle(new, readable + unreadablePods.values.filter { $0.node == name }, at: nodes.count - 1)
  }

  private mutating func vacate(_ place: Int) {
    let node = nodes[place]
    for resident in node.residents { count(resident, at: place, by: -1) }
    for image in node.images.keys { imageHolders.count(image, by: -1) }
    places[node.name] = nil
  }

  private mutating func settle(_ empty: NodeState, _ residents: [AssignedPod], at place: Int) {
    nodes[place] = empty
    places[empty.name] = place
    for image in empty.images.keys { imageHolders.count(image, by: 1) }
    touch(place)
    for resident in residents { add(resident, at: place) }
  }
}

extension Dictionary where Value == Int64 {
  /// Adds to the count under a key, which goes when its count is zero.
  mutating func count(_ key: Key, by step: Int64) {
    let sum = self[key, default: 0] + step
    self[key] = sum == 0 ? nil : sum
  }
}
