public import Base
public import ControllerRuntimeCore
public import JSON
public import KubeClientCore
import Objects
public import ReconcilerKit

/// Identifies an HTTP request to which a `MesosMaster` has not responded yet.
public typealias CallID = UInt64

/// The Mesos master as a state machine without I/O. Its inputs are calls and cluster objects, and
/// its outputs are responses and writes.
///
/// Frameworks and tasks are recovered from their objects in the first reconciliation. Offers and
/// filters are lost when the process exits, as in a Mesos master failover.
public struct MesosMaster: Controller {
  public let collections: [WatchedCollection] = [.namespaces, .nodes, .pods, .records]
  var frameworks: [String: Framework] = [:]
  /// The calls that get their response once their changes are stored in the cluster.
  var pendingCalls: [(call: CallID, framework: String, deadline: WallTime)] = []
  var effects: [Effect] = []
  var random: PRNG
  /// Whether the frameworks and tasks have been recovered. Calls are rejected until then.
  public private(set) var hasRecovered = false
  private let defaultImage: String

  public enum Effect: Equatable {
    case respond(CallID, status: UInt16, message: String)
    case beginStream(CallID, streamID: String)
    case send(CallID, events: [JSONValue])
    case endStream(CallID)
  }

  /// Each process must use a different `seed`, because object names are generated from it.
  public init(defaultImage: String, seed: UInt64) {
    self.defaultImage = defaultImage
    random = PRNG(seed: seed)
  }

  public mutating func takeEffects() -> [Effect] { exchange(&effects, with: []) }

  public mutating func reconcile(_ key: WorkKey, in cache: ControllerCache, now: WallTime)
    -> ReconcileResult
  {
    let cluster = OffersClusterSnapshot(cache)
    if !hasRecovered { recover(from: cluster, now: now) }
    for id in frameworks.keys.sorted() { updateFramework(id, in: cluster, now: now) }
    let retryTimes = createOffers(in: cluster, now: now)
    respondToCalls(in: cluster, now: now)

    var step = ReconcileResult()
    step.plans = reconciliationWrites(in: cluster).mapValues { [$0] }
    let times = frameworks.values.flatMap(\.dueTimes) + pendingCalls.map(\.deadline) + retryTimes
    for time in times where time > now { step.requeue(at: time) }
    return step
  }

  public mutating func writesFinished(for subject: String, of key: WorkKey, failure: APIFailure?) {
    // Only success and these statuses are final. Any other failure may be transient, so the write
    // is retried.
    guard failure == nil || [400, 403, 413, 422].contains(failure?.status) else { return }
    for id in frameworks.keys.sorted() {
      frameworks[id]?.recordLaunchResult(ofPod: subject, rejection: failure?.description)
    }
  }

  private mutating func recover(from cluster: OffersClusterSnapshot, now: WallTime) {
    hasRecovered = true
    for (id, info) in cluster.records.sorted(by: { $0.key < $1.key }) {
      let end = now.adding(seconds: max(info.failoverSeconds, OfferLimits.recoverySeconds))
      frameworks[id] = Framework(
        id: id, info: info, connection: .disconnected(teardownTime: end), random: random.fork())
    }
    for pod in cluster.pods(in: OffersObjectNames.taskNamespace) {
      guard let id = pod.framework, let task = MesosTask(recovering: pod, now: now) else {
        continue
      }
      // Prefer the live pod, because a task ID may have been reused while the pod of the earlier
      // task still existed.
      let isLeftOver = pod.info.isTerminal || pod.meta.isBeingDeleted
      if isLeftOver, frameworks[id]?.tasks[task.id] != nil { continue }
      frameworks[id]?.tasks[task.id] = task
    }
  }

  /// Updates one framework and sends its events, or removes it if it has been torn down.
  private mutating func updateFramework(
    _ id: String, in cluster: OffersClusterSnapshot, now: WallTime
  ) {
    guard var framework = frameworks.removeValue(forKey: id) else { return }
    if case .disconnected(let teardownTime) = framework.connection, teardownTime <= now { return }
    let stream = framework.subscription?.call
    if framework.isRecorded, cluster.records[id] == nil {
      if let stream { failStream(stream, of: id, Self.removed, now: now) }
      return
    }
    framework.updateFromCluster(cluster, now: now)
    let events = framework.takeDueEvents(now: now).map { $0.json(for: id, at: now) }
    if let stream, !events.isEmpty { effects.append(.send(stream, events: events)) }
    frameworks[id] = framework
  }

  /// Creates offers for the free resources. Returns the times at which to try again, because a
  /// newly created pending pod prevents offers for up to a second.
  private mutating func createOffers(in cluster: OffersClusterSnapshot, now: WallTime) -> [WallTime]
  {
    let all = Array(frameworks.values)
    var allocator = OfferAllocator(pool: cluster.pool, candidates: all.compactMap(\.candidate))
    guard !allocator.candidates.isEmpty else { return [] }
    let pods = cluster.pods().filter { !$0.info.isTerminal }
    for capacity in FreeNodeCapacity.offerableNodes(in: cluster, pods: pods, beside: all, now: now)
    {
      let (node, resources) = (capacity.node, capacity.free.offerable)
      guard let id = allocator.chooseFramework(resources, on: node.name) else { continue }
      let offer = Offer(
        id: random.uniqueDNSLabel(after: "offer"), node: node.name, nodeLabels: node.labels,
        resources: resources, expiry: now.adding(seconds: OfferLimits.offerSeconds))
      frameworks[id]?.offers.append(offer)
    }
    return pods.filter(\.isWaiting).compactMap(\.endOfCreationSecond)
  }

  private mutating func respondToCalls(in cluster: OffersClusterSnapshot, now: WallTime) {
    for (call, id, deadline) in exchange(&pendingCalls, with: []) {
      let unsaved = frameworks[id]?.pendingWrites(manifests(of: id, in: cluster))
      if unsaved?.isEmpty ?? (cluster.records[id] == nil) {
        effects.append(.respond(call, status: 202, message: ""))
      } else if deadline <= now {
        let message = "timed out saving the requested change; send RECONCILE to check the result"
        effects.append(.respond(call, status: 503, message: message))
      } else {
        pendingCalls.append((call, id, deadline))
      }
    }
  }

  /// Returns the writes that create missing objects and delete orphaned ones, by object name.
  private func reconciliationWrites(in cluster: OffersClusterSnapshot) -> [String: APIWrite] {
    var writes: [String: APIWrite] = [:]
    var desired: Set<String> = []
    for (id, framework) in frameworks {
      let manifests = manifests(of: id, in: cluster)
      for (name, write) in framework.pendingWrites(manifests) { writes[name] = write }
      for offer in framework.offers
      where offer.stage == .reserving && cluster.reservations[offer.id] == nil {
        writes[offer.id] = manifests.reservationPodWrite(for: offer)
      }
      desired.formUnion(framework.offers.map(\.id) + framework.tasks.values.map(\.podName))
    }
    for (name, pod) in [cluster.reservations, cluster.taskPods].joined()
    where !desired.contains(name) && !pod.meta.isBeingDeleted {
      writes[name] = .delete(pod.objectReference)
    }
    for id in cluster.records.keys where frameworks[id] == nil {
      writes[id] = .delete(WatchedCollection.records.objectReference(of: id))
    }
    return writes
  }

  private func manifests(of id: String, in cluster: OffersClusterSnapshot) -> FrameworkManifests {
    FrameworkManifests(framework: id, cluster: cluster, defaultImage: defaultImage)
  }
}
