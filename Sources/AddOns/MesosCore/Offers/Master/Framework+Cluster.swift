import Base
import KubeClientCore
import Objects

/// Updates a framework from its objects in the cluster, and determines the writes that they still
/// need.
extension Framework {
  mutating func updateFromCluster(_ cluster: OffersClusterSnapshot, now: WallTime) {
    if cluster.records[id] != nil { isRecorded = true }
    filters = filters.filter { now < $0.value.expiry }
    for (id, task) in tasks { tasks[id]?.updateFromPod(cluster.taskPods[task.podName], now: now) }

    let reserving = Set(offers.filter { $0.stage == .reserving }.map(\.id))
    offers = offers.compactMap { offerInNextStage($0, in: cluster, now: now) }
    let opened = offers.filter { $0.stage == .open && reserving.contains($0.id) }
    if !opened.isEmpty { events.append(.offers(opened, role: info.role)) }
  }

  /// Returns the offer in its next stage, or nil if it has ended.
  private mutating func offerInNextStage(
    _ offer: Offer, in cluster: OffersClusterSnapshot, now: WallTime
  ) -> Offer? {
    let pod = cluster.reservations[offer.id]
    let isBroken = pod.map {
      $0.info.isTerminal || $0.meta.isBeingDeleted || $0.unschedulableReason != nil
    }
    let isValid = now < offer.expiry && cluster.openNodes[offer.node] != nil && isBroken != true
    switch offer.stage {
    case .reserving where isValid:
      var next = offer
      if pod?.isBound == true { next.stage = .open }
      return next
    case .reserving: break
    case .open where isValid && pod != nil: return offer
    case .open:
      events.append(.rescind(offer: offer.id))
      if now >= offer.expiry { isIdle = true }
    case .accepted(let ids): return ids.contains { tasks[$0]?.launch != nil } ? offer : nil
    }
    decline(offer, seconds: 1, now: now)
    return nil
  }

  /// Returns the writes that store the framework's in-memory changes in the cluster, by object
  /// name.
  func pendingWrites(_ manifests: FrameworkManifests) -> [String: APIWrite] {
    var writes: [String: APIWrite] = [:]
    if manifests.cluster.records[id] != info { writes[id] = manifests.configMapWrite(of: info) }
    for task in tasks.values {
      if let spec = task.launch {
        writes[task.podName] = manifests.podCreationWrite(of: task, running: spec)
      } else if let pod = manifests.cluster.taskPods[task.podName], task.shouldDeletePod(pod) {
        writes[task.podName] = .delete(pod.objectReference)
      }
    }
    return writes
  }

  /// Records that the API server created a task's pod or rejected it, for example because of a
  /// quota. The pod is never created again, even if it is deleted before the controller has
  /// observed it.
  mutating func recordLaunchResult(ofPod name: String, rejection: String?) {
    guard let task = tasks.values.first(where: { $0.podName == name && $0.launch != nil }) else {
      return
    }
    tasks[task.id]?.launch = nil
    guard let rejection else { return }
    tasks[task.id]?.status = TaskStatus(state: .error, reason: .invalidTask, message: rejection)
  }
}
