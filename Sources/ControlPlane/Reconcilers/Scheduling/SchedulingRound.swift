import Base
import Objects
import Registry

/// One plan's placements: filters, then scores, then a draw among the best.
struct SchedulingRound {
  private var snapshot: ClusterSnapshot
  private var ledger: VolumeLedger
  /// What the nodes are to pods that ask the same.
  private var classes: [PodDemands: DemandClass] = [:]
  /// The place of each node in the snapshot, by name. Only pinned pods need it.
  private lazy var places = Dictionary(
    uniqueKeysWithValues: zip(snapshot.nodes.map(\.name), snapshot.nodes.indices))

  private struct DemandClass {
    /// By node; nil where it may do.
    let refusals: [Refusal?]
    /// The nodes that may do.
    let eligible: [Int]
    let likings: [NodeScores.Liking]
    /// The last verdict of these, and the snapshot's version that it holds for.
    var failure: (version: Int, verdict: SchedulingVerdict)?
  }

  enum Placement {
    case node(NodeState, guards: [Guard])
    /// The pod has a node, which keeps room for it until these steps have led to its volumes.
    case awaitsVolumes([Step])
    case nowhere(SchedulingVerdict)
  }

  init(_ snapshot: ClusterSnapshot, _ ledger: VolumeLedger) {
    self.snapshot = snapshot
    self.ledger = ledger
  }

  /// Places a pod, and counts it where it is to run.
  mutating func place(_ pod: StoredObject, random: inout PRNG) -> Placement {
    let volumes: VolumeFilter?
    do {
      volumes = try ledger.filter(for: pod)
    } catch {
      return .nowhere(SchedulingVerdict(obstacle: error.message, nodeCount: snapshot.nodes.count))
    }
    let demands = pod.pod?.demands ?? .none
    let known = classes[demands] ?? classify(demands)
    // What others' pods forbid differs from pod to pod.
    let isAlone = pod.pod?.neighbours == nil && snapshot.repelling.isEmpty
    if isAlone, let failure = known.failure, failure.version == snapshot.version {
      return .nowhere(failure.verdict)
    }
    let neighbours = NeighbourFilters(pod, demands, in: snapshot)
    let feasible = known.eligible.filter {
      MomentaryFilters.fits(demands, on: snapshot.nodes[$0])
        && volumes?.refusal(by: snapshot.nodes[$0]) == nil && neighbours?.refusal(at: $0) == nil
    }
    guard !feasible.isEmpty else { return .nowhere(refuse(demands, known, volumes, neighbours)) }
    let scores = NodeScores(
      pod: demands, likings: known.likings,
      placed: PodGroup(pod).flatMap { snapshot.placed[$0] })
    let best = scores.best(of: feasible, in: snapshot.nodes)
    let chosen = best[best.count == 1 ? 0 : random.below(best.count)]
    snapshot.assume(pod, at: chosen)
    let node = snapshot.nodes[chosen]
    guard let volumes else { return .node(node, guards: []) }
    let steps = ledger.settle(volumes, on: node)
    return volumes.isReady ? .node(node, guards: volumes.guards) : .awaitsVolumes(steps)
  }

  private mutating func classify(_ demands: PodDemands) -> DemandClass {
    if let place = demands.pinnedNode.flatMap({ places[$0] }) {
      return classify(demands, pinnedTo: place)
    }
    let refusals = snapshot.nodes.map { StandingFilters.refusal(of: demands, by: $0) }
    let found = DemandClass(
      refusals: refusals, eligible: refusals.indices.filter { refusals[$0] == nil },
      likings: snapshot.nodes.map { NodeScores.Liking(demands, $0) })
    classes[demands] = found
    return found
  }

  /// Asks only the node that a pod is pinned to. The answer is not kept, because each pod of a
  /// DaemonSet is pinned to another node.
  private func classify(_ demands: PodDemands, pinnedTo place: Int) -> DemandClass {
    let node = snapshot.nodes[place]
    var refusals = [Refusal?](repeating: .pinnedElsewhere, count: snapshot.nodes.count)
    refusals[place] = StandingFilters.refusal(of: demands, by: node)
    return DemandClass(
      refusals: refusals, eligible: refusals[place] == nil ? [place] : [],
      likings: Array(repeating: NodeScores.Liking(demands, node), count: refusals.count))
  }

  private mutating func refuse(
    _ demands: PodDemands, _ known: DemandClass, _ volumes: VolumeFilter?,
    _ neighbours: NeighbourFilters?
  ) -> SchedulingVerdict {
    let verdict = SchedulingVerdict(
      snapshot.nodes.indices.map { place in
        let node = snapshot.nodes[place]
        var refusals =
          known.refusals[place].map { [$0] }
          ?? MomentaryFilters.refusals(of: demands, by: node)
        if refusals.isEmpty { refusals = volumes?.refusal(by: node).map { [$0] } ?? [] }
        if refusals.isEmpty { refusals = neighbours?.refusal(at: place).map { [$0] } ?? [] }
        return SchedulingVerdict.Answer(node: node.name, refusals: refusals)
      })
    if neighbours == nil, volumes == nil { classes[demands]?.failure = (snapshot.version, verdict) }
    return verdict
  }
}
