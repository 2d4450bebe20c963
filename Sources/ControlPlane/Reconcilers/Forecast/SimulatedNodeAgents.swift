import Base
import JSON
import Objects
import ReconcilerKit
import Registry

/// Simulates the node agents in a forecast: they stop pods, create volumes, and start every new pod
/// that passes the `PodStartFailurePredictor`.
struct SimulatedNodeAgents {
  /// The state before the forecast. The readiness of its pods does not change.
  let initial: ClusterView
  private let failurePredictor: PodStartFailurePredictor
  private var addressCount: UInt32 = 0

  init(initial: ClusterView, check: PodStartFailurePredictor) {
    (self.initial, self.failurePredictor) = (initial, check)
  }

  mutating func simulateAgentWrites(on keys: Set<StoreKey>, in copy: inout InMemoryCluster) {
    let objects = keys.compactMap { copy.view[$0] }.sorted { $0.keyBytes < $1.keyBytes }
    for object in objects {
      guard let intent = agentWriteIntent(for: object, in: copy.view, now: copy.now) else {
        continue
      }
      var context = copy.makePlanContext()
      context.admission.isExempt = true
      let transaction = try? copy.registry.transaction(
        for: WriteStep([intent]), in: copy.view, context: &context)
      if let transaction { copy.commit(transaction) }
    }
  }

  private mutating func agentWriteIntent(
    for object: StoredObject, in view: ClusterView, now: WallTime
  ) -> WriteIntent? {
    if case .desiredVolume(let node, let name) = object.key {
      let isDeleted = DesiredVolumeState(object.json)?.deletesData == true
      let outcome: VolumeOperationResult = isDeleted ? .deleted : .ready(path: "/\(name)")
      let key = StoreKey.actualVolume(node: node, name: name)
      return .put(key, outcome.makeReport(forRevision: object.modRevision), from: view[key])
    }
    guard let info = object.pod, view[ObjectKey(.node, name: info.node)]?.node?.isReady == true
    else { return nil }
    if object.meta.isBeingDeleted { return .delete(object, DeleteOptions(gracePeriodSeconds: 0)) }
    guard info.phase == .pending, initial.object(uid: object.meta.uid)?.pod?.node.isEmpty != false,
      failurePredictor.startFailureReason(for: object, in: view) == nil
    else { return nil }
    addressCount += 1
    let address = "\(IPv4Address(bits: 0x0A00_0000 + addressCount))"
    let ipv6 = "fd00::\(1 + addressCount / 9000):\(1 + addressCount % 9000)"
    var pod = CoreV1.Pod(object)
    (pod.status.phase, pod.status.podIP, pod.status.startTime) = ("Running", address, now)
    pod.status.podIPs = [address, ipv6].map { text in .init { $0.ip = text } }
    pod.status.conditions.set(.init("Ready", "True", "", ""), at: now)
    return .updateStatus(from: object, to: pod.json)
  }
}
