import Base
import Objects
import ReconcilerKit

/// One pod, put through the filters and scores of every node as the scheduler would do it now.
struct PlacementTrial {
  let pod: StoredObject
  let applicant: PodSignature
  let snapshot: ClusterSnapshot
  let filters: NodeFilters
  /// The nodes that the pod may use at all, in the order of their names.
  let nodes: [NodeState]
  /// How many pods of the pod's group must be placed at once, and for how many of the others the
  /// snapshot holds room.
  let group: (name: String, needed: Int64, held: Int64)?
  let profile: SchedulerProfile

  /// A pod that has a node is tried as if it had none.
  init(_ pod: StoredObject, in view: ClusterView, by profile: SchedulerProfile) {
    let applicant = PodSignature(pod)
    var snapshot = ClusterSnapshot(view)
    snapshot.follow(old: pod, new: nil, in: view)
    for other in view.pods(onNode: "") where other.key != pod.key && other.isActivePod {
      guard let place = other.nominatedNode.flatMap({ snapshot.places[$0] }),
        other.pod?.priority ?? 0 >= applicant.priority, !other.isInGroup(of: pod)
      else { continue }
      snapshot.add(AssignedPod(other, standing: .nominated), at: place)
    }
    group = Self.holdGroup(of: pod, in: &snapshot, view)
    (self.pod, self.applicant, self.snapshot, self.profile) = (pod, applicant, snapshot, profile)
    filters = NodeFilters(
      demands: applicant.demands, volumes: Self.volumes(of: pod, in: view),
      devices: try? DeviceLedger(view).filter(for: pod),
      around: Neighbourhood(of: applicant, in: snapshot))
    let pinned = applicant.demands.pinnedNode.flatMap(snapshot.node)
    nodes = pinned.map { [$0] } ?? snapshot.nodes.sorted { $0.name < $1.name }
  }

  /// Places the other pods that must start with this one, as far as they fit.
  private static func holdGroup(
    of pod: StoredObject, in snapshot: inout ClusterSnapshot, _ view: ClusterView
  ) -> (name: String, needed: Int64, held: Int64)? {
    guard let group = PodGroup(pod.meta), pod.pod?.node.isEmpty == true else { return nil }
    let needed = group.minimum - (snapshot.groups[group.name] ?? 0)
    var held: Int64 = 0
    for other in view.pods(onNode: "")
    where held < needed - 1 && other.key != pod.key && other.isActivePod && other.isInGroup(of: pod)
    {
      let applicant = PodSignature(other)
      let filters = NodeFilters(
        demands: applicant.demands, volumes: volumes(of: other, in: view),
        around: Neighbourhood(of: applicant, in: snapshot))
      guard let place = snapshot.nodes.firstIndex(where: filters.admits) else { continue }
      snapshot.add(AssignedPod(other), at: place)
      held += 1
    }
    return (group.name.text, needed, held)
  }

  /// Claims that stand in the way of every node are explained before any node is tried.
  private static func volumes(of pod: StoredObject, in view: ClusterView) -> VolumeFilter? {
    var ledger = VolumeLedger(view)
    return try? ledger.filter(for: pod)
  }

  var fits: Bool { nodes.contains(where: filters.admits) }

  /// A clause stating that the pod fits on no node.
  var outcome: String {
    "it does not fit on " + (nodes.count == 1 ? "any node" : "any of the \(nodes.count) nodes")
  }

  /// Counts the nodes by the first filter that refuses, the largest count first.
  var obstacles: String {
    var names: [String: [String]] = [:]
    for node in nodes {
      let refusals = filters.refusals(by: node)
      names[
        listed(refusals.map(RefusalMetrics(filters: filters, node: node).obstacle)), default: []
      ].append(node.name)
    }
    let groups = names.sorted { ($1.value.count, $0.key) < ($0.value.count, $1.key) }
    return listed(
      groups.map { obstacle, names in
        (names.count == 1 ? "\(names[0]) has " : "\(names.count) nodes have ") + obstacle
      })
  }

  /// Has a row for every refusal of every node, and not only for the first.
  var verdicts: [[String]] {
    let rows = nodes.flatMap { node in
      filters.allRefusals(by: node).map {
        [node.name, $0.filter, RefusalMetrics(filters: filters, node: node).text(of: $0)]
      }
    }
    return [["NODE", "FILTER", "VERDICT"]] + rows
  }

  /// Has a row for every node that takes the pod, the best one first, in Kubernetes' points.
  var scores: [[String]] {
    let places = nodes.filter(filters.admits).compactMap { snapshot.places[$0.name] }
    guard !places.isEmpty else { return [] }
    let scores = NodeScores(
      applicant: applicant, around: filters.around, profile: profile,
      candidates: Candidates(places: places, count: places.count), snapshot: snapshot)
    var (titles, columns) = (["NODE", "SCORE"], [scores.totals])
    for plugin in ScorePlugin.allCases where profile.weight(of: plugin) > 0 {
      guard let column = scores.scores(by: plugin) else { continue }
      titles.append("\(plugin.rawValue)*\(profile.weight(of: plugin))")
      columns.append(column)
    }
    let order = places.indices.sorted { (columns[0][$1], $0) < (columns[0][$0], $1) }
    return [titles]
      + order.map { row in
        [snapshot.nodes[places[row]].name] + columns.map { String($0[row] * 100 / Score.max) }
      }
  }

  enum PreemptionProspect {
    /// The pod outranks nobody.
    case none
    case possible(node: String)
    case hindered(SchedulingVerdict.PreemptionNote)
  }

  func preemption(in view: ClusterView) -> PreemptionProspect {
    guard profile.preempts, snapshot.hasPod(below: applicant.priority) else { return .none }
    guard applicant.mayPreempt else { return .hindered(.declined) }
    var budgets = BudgetLedger(view)
    let preemption = Preemption(for: applicant, filters)
    switch preemption.choose(in: snapshot, from: 0, doomed: [], budgets: &budgets) {
    case .success(let choice): return .possible(node: snapshot.nodes[choice.place].name)
    case .failure(let failure): return .hindered(failure == .budget ? .budget : .useless)
    }
  }
}

extension StoredObject {
  fileprivate func isInGroup(of pod: StoredObject) -> Bool {
    PodGroup(pod.meta).map { $0.name == PodGroup(meta)?.name } ?? false
  }
}
