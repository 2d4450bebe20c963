import Objects

/// All filters, for one pod.
struct NodeFilters {
  let demands: PodDemands
  var volumes: VolumeFilter?
  var devices: DeviceFilter?
  var around: Neighbourhood

  /// Says what `refusals` says, without the words.
  func admits(_ node: NodeState) -> Bool {
    NeighbourFilters.refusal(in: around, by: node) == nil
      && MomentaryFilters.fits(demands, on: node)
      && StandingFilters.refusal(of: demands, by: node) == nil && volumes?.refusal(by: node) == nil
      && devices?.refusal(by: node) == nil
  }

  /// Returns the refusals of the first filter that has any, in Kubernetes' order of filters.
  func refusals(by node: NodeState) -> [Refusal] {
    if let refusal = StandingFilters.refusal(of: demands, by: node) { return [refusal] }
    let momentary = MomentaryFilters.refusals(of: demands, by: node)
    guard momentary.isEmpty else { return momentary }
    let last =
      volumes?.refusal(by: node) ?? NeighbourFilters.refusal(in: around, by: node)
      ?? devices?.refusal(by: node)
    return last.map { [$0] } ?? []
  }

  /// Returns the refusals of every filter.
  func allRefusals(by node: NodeState) -> [Refusal] {
    StandingFilters.allRefusals(of: demands, by: node)
      + MomentaryFilters.allRefusals(of: demands, by: node)
      + [volumes?.refusal(by: node), devices?.refusal(by: node)].compactMap(\.self)
      + NeighbourFilters.allRefusals(in: around, by: node)
  }
}

/// Tries whether a pod would fit on one node with some of its pods gone.
struct NodeTrial {
  private(set) var node: NodeState
  private var filters: NodeFilters
  private let rivals: Set<StoreKey>

  init(_ filters: NodeFilters, on node: NodeState) {
    (self.filters, self.node, rivals) = (filters, node, filters.volumes?.rivals ?? [])
  }

  var fits: Bool { filters.admits(node) }

  mutating func remove(_ resident: AssignedPod) {
    guard node.remove(resident.pod.key) != nil else { return }
    filters.around.count(resident.cohort, on: node, by: -1)
    filters.volumes?.rivals.remove(resident.pod.key)
  }

  mutating func add(_ resident: AssignedPod) {
    node.add(resident)
    filters.around.count(resident.cohort, on: node, by: 1)
    if rivals.contains(resident.pod.key) { filters.volumes?.rivals.insert(resident.pod.key) }
  }
}
