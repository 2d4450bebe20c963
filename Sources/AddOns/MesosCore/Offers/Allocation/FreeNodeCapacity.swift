import Base
import Objects

/// The capacity of a node that is not used by pods, tasks or offers.
struct FreeNodeCapacity {
  let node: ObjectMeta
  private(set) var free: OfferResources
  private var podsLeft: Int64
  private var offered = OfferResources.zero
  /// Whether a pod that reserves capacity for an offer is being deleted. New offers wait until its
  /// capacity is free, because they would otherwise become smaller and smaller.
  private var isReleasing = false

  /// Returns the nodes whose free capacity may be offered now, sorted by name.
  static func offerableNodes(
    in cluster: OffersClusterSnapshot, pods: [ObservedPod], beside frameworks: [Framework],
    now: WallTime
  ) -> [FreeNodeCapacity] {
    var capacities = cluster.openNodes.mapValues { meta, info in
      FreeNodeCapacity(node: meta, free: OfferResources(info.allocatable), podsLeft: info.podsMax)
    }
    for pod in pods where pod.isBound { capacities[pod.info.node]?.subtract(pod.requests) }
    for task in frameworks.flatMap(\.tasks.values) where !task.status.isTerminal {
      if cluster.taskPods[task.podName]?.isBound != true {
        capacities[task.node]?.subtract(task.resources)
      }
    }
    let offers = frameworks.flatMap(\.offers)
    for offer in offers {
      capacities[offer.node]?.offered += offer.resources
      if cluster.reservations[offer.id]?.isBound != true {
        capacities[offer.node]?.subtract(offer.resources)
      }
    }
    let activeOffers = Set(offers.filter(\.isOutstanding).map(\.id))
    for (name, pod) in cluster.reservations
    where !activeOffers.contains(name) && !pod.info.isTerminal {
      capacities[pod.info.requirements.pinnedNode ?? ""]?.isReleasing = true
    }
    let waiting = pods.filter(\.isWaiting)
    return capacities.values.filter { $0.podsLeft > 0 && !$0.isReleasing }.filter { capacity in
      !waiting.contains { capacity.wouldOfferDelayPod($0, now: now) }
    }.sorted { $0.node.name < $1.node.name }
  }

  private mutating func subtract(_ resources: OfferResources) {
    free -= resources
    podsLeft -= 1
  }

  /// Returns whether a new offer could delay a pending pod that would fit on the node without
  /// offers. Once the current offers end, that pod is scheduled before the pods of newer offers.
  private func wouldOfferDelayPod(_ pod: ObservedPod, now: WallTime) -> Bool {
    let isOlder = pod.endOfCreationSecond.map { $0 <= now } ?? true
    return (offered != .zero || !isOlder) && (free + offered).covers(pod.requests)
      && pod.info.requirements.selects(node)
  }
}
