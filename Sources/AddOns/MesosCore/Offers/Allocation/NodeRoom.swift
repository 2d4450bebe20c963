import Base
import Objects

/// The room of a node, after all that pods, tasks and offers have taken.
struct NodeRoom {
  let node: ObjectMeta
  private(set) var free: Resources
  private var podsLeft: Int64
  private var offered = Resources.zero
  /// A reservation is on its way out. Its room is awaited, or offers would get ever smaller.
  private var isSettling = false

  /// Returns the nodes whose free room may be offered now, by name.
  static func offerable(
    in cluster: ClusterObjects, pods: [ObservedPod], beside frameworks: [Framework], now: WallTime
  ) -> [NodeRoom] {
    var rooms = cluster.openNodes.mapValues { meta, facts in
      NodeRoom(node: meta, free: Resources(facts.allocatable), podsLeft: facts.podsMax)
    }
    for pod in pods where pod.isBound { rooms[pod.facts.node]?.take(pod.requests) }
    for task in frameworks.flatMap(\.tasks.values) where !task.status.isTerminal {
      if cluster.taskPods[task.podName]?.isBound != true { rooms[task.node]?.take(task.resources) }
    }
    let offers = frameworks.flatMap(\.offers)
    for offer in offers {
      rooms[offer.node]?.offered += offer.resources
      if cluster.reservations[offer.id]?.isBound != true {
        rooms[offer.node]?.take(offer.resources)
      }
    }
    let standing = Set(offers.filter(\.isUnanswered).map(\.id))
    for (name, pod) in cluster.reservations where !standing.contains(name) && !pod.facts.hasEnded {
      rooms[pod.facts.demands.pinnedNode ?? ""]?.isSettling = true
    }
    let waiting = pods.filter(\.isWaiting)
    return rooms.values
      .filter { $0.podsLeft > 0 && !$0.isSettling }
      .filter { room in !waiting.contains { room.wouldDelay($0, now: now) } }
      .sorted { $0.node.name < $1.node.name }
  }

  private mutating func take(_ resources: Resources) {
    free -= resources
    podsLeft -= 1
  }

  /// Whether a new offer could delay a waiting pod that fits on the node without its offers.
  /// Once they have all ended, the scheduler binds the pod before any newer reservation.
  private func wouldDelay(_ pod: ObservedPod, now: WallTime) -> Bool {
    let isOlder = pod.endOfCreationSecond.map { $0 <= now } ?? true
    return (offered != .zero || !isOlder) && (free + offered).covers(pod.requests)
      && pod.facts.demands.selects(node)
  }
}
