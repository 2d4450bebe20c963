import Base
import JSON
import Objects

/// The order in which a ReplicaSet's excess pods are deleted (controller.ActivePodsWithRanks):
///
/// 1. bound to no node
/// 2. pending, then of unknown phase, then running
/// 3. not ready
/// 4. the lower `controller.kubernetes.io/pod-deletion-cost`
/// 5. more related pods on the same node
/// 6. ready for a shorter time, by powers of two
/// 7. more restarts
/// 8. younger, by powers of two
///
/// Ties are broken by uid.
struct PodDeletionOrder {
  private let pods: [StoredObject]
  private let ranks: [Rank]

  /// The sort key of a pod. Lower ranks are deleted first.
  private struct Rank {
    let isBound: Bool
    let phase: Int
    let isReady: Bool
    let cost: Int32
    let relatedPodCount: Int
    /// The base-2 logarithm of the time that the pod has been ready, or -1 if it is unknown or in
    /// the future.
    let readyFor: Int
    let restarts: Int64
    let age: Int
    let uid: String
  }

  /// `related` is the number of active pods on each node, of this and of sibling ReplicaSets.
  init(_ pods: [StoredObject], related: [String: Int], now: WallTime) {
    self.pods = pods
    ranks = pods.map { Self.rank(of: $0, related, now) }
  }

  func firstPodsToDelete(_ count: Int) -> [StoredObject] {
    let order = pods.indices.sorted { Self.precedes(ranks[$0], ranks[$1]) }
    return order.prefix(count).map { pods[$0] }
  }

  private static func rank(
    of object: StoredObject, _ related: [String: Int], _ now: WallTime
  ) -> Rank {
    let pod = object.pod
    let node = pod?.node ?? ""
    return Rank(
      isBound: !node.isEmpty, phase: phaseRank(pod?.phase ?? .pending),
      isReady: pod?.isReady ?? false,
      cost: parseDeletionCost(
        object.meta.annotations["controller.kubernetes.io/pod-deletion-cost"]),
      relatedPodCount: related[node] ?? 0, readyFor: log2Age(since: pod?.readySince, now),
      restarts: CoreV1.Pod(object).status.containerStatuses.map(\.restartCount).max() ?? 0,
      age: log2Age(since: object.meta.creationTime, now), uid: object.meta.uid)
  }

  private static func precedes(_ left: Rank, _ right: Rank) -> Bool {
    if left.isBound != right.isBound { return !left.isBound }
    if left.phase != right.phase { return left.phase < right.phase }
    if left.isReady != right.isReady { return !left.isReady }
    if left.cost != right.cost { return left.cost < right.cost }
    if left.relatedPodCount != right.relatedPodCount {
      return left.relatedPodCount > right.relatedPodCount
    }
    // Kubernetes compares the uids if two pods have similar ready times. Here the restarts and the
    // age are compared first.
    if left.isReady, left.readyFor != right.readyFor { return left.readyFor < right.readyFor }
    if left.restarts != right.restarts { return left.restarts > right.restarts }
    if left.age != right.age { return left.age < right.age }
    return left.uid < right.uid
  }

  private static func phaseRank(_ phase: PodSummary.Phase) -> Int {
    switch phase {
    case .pending: 0
    case .unknown: 1
    case .running, .succeeded, .failed: 2
    }
  }

  /// Parses a 32-bit integer as Kubernetes does, without a plus sign or leading zeros. Returns 0 if
  /// it is invalid.
  private static func parseDeletionCost(_ text: String?) -> Int32 {
    guard let text, let first = text.utf8.first, let cost = Int32(text),
      text == "0" || first == UInt8(ascii: "-")
        || (UInt8(ascii: "1")...UInt8(ascii: "9")).contains(first)
    else { return 0 }
    return cost
  }

  private static func log2Age(since time: WallTime?, _ now: WallTime) -> Int {
    guard let time else { return -1 }
    let (passed, overflow) = now.milliseconds.subtractingReportingOverflow(time.milliseconds)
    guard !overflow, passed > 0 else { return -1 }
    let (nanoseconds, tooLong) = passed.multipliedReportingOverflow(by: 1_000_000)
    return 63 - (tooLong ? 0 : nanoseconds.leadingZeroBitCount)
  }
}
