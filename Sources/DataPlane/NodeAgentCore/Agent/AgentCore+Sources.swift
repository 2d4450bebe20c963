import Base
import EtcdAPI
import Informers
import Objects

/// Watches each ConfigMap and Secret for as long as a pod on the node reads it.
extension AgentCore {
  mutating func updateConfigSourceWatches(of uid: String, _ context: inout StepContext) {
    let (needed, current) = (pods[uid]?.watchedConfigSources ?? [], sourcesByPod[uid] ?? [])
    guard needed != current else { return }
    sourcesByPod[uid] = needed.isEmpty ? nil : needed
    for key in current.subtracting(needed).inStoreOrder {
      configSources[key]?.consumerPods[uid] = nil
      guard configSources[key]?.consumerPods.isEmpty == true else { continue }
      if let watch = configSources.removeValue(forKey: key)?.informer.watch {
        context.effects.append(.store(.cancelWatch(watch)))
      }
    }
    for key in needed.subtracting(current).inStoreOrder {
      if configSources[key]?.informer.isListed == true {
        // Require the pod's revision, so that the pod gets data that is no older than itself.
        let revision = min(pods[uid]?.storedSpec?.revision ?? 0, session.informer?.revision ?? 0)
        configSources[key]?.consumerPods[uid] = revision
        configSources[key]?.informer.requireRevision(revision)
        performSourceInformerAction(
          configSources[key]?.informer.dueAction(now: context.now), with: key, &context)
      } else {
        // No minimum revision is needed, because a read that starts now returns data that is newer
        // than every pod. The response to an earlier read is dropped.
        configSources[key, default: ConfigSourceWatch(key)].consumerPods[uid] = 0
        performSourceInformerAction(
          configSources[key]?.informer.startListing(), with: key, &context)
      }
    }
    _ = applyConfigSources(to: uid, at: context.moment)
  }

  mutating func handleConfigSourceResponse(
    _ id: StoreCallID, _ result: StoreResult, _ context: inout StepContext
  ) {
    guard let key = configSources.first(where: { $0.value.pendingList == id })?.key else { return }
    performSourceInformerAction(
      configSources[key]?.informer.handle(result, now: context.now, random: &random), with: key,
      &context)
  }

  mutating func handleConfigSourceWatchEvents(
    _ id: StoreWatchID, _ delivery: StoreWatchDelivery, _ context: inout StepContext
  ) {
    guard let key = configSources.first(where: { $0.value.informer.watch == id })?.key else {
      return
    }
    performSourceInformerAction(
      configSources[key]?.informer.handle(delivery, now: context.now, random: &random), with: key,
      &context)
    performSourceInformerAction(
      configSources[key]?.informer.dueAction(now: context.now), with: key, &context)
  }

  mutating func runSourceInformerTimers(_ context: inout StepContext) {
    for key in configSources.filter({ $0.value.informer.nextDue != nil }).keys.inStoreOrder {
      performSourceInformerAction(
        configSources[key]?.informer.dueAction(now: context.now), with: key, &context)
    }
  }

  private mutating func performSourceInformerAction(
    _ next: Informer.Action?, with key: ObjectKey, _ context: inout StepContext
  ) {
    switch next {
    case .list(let request):
      let id = sendStoreCall(.range(request), &context)
      configSources[key]?.pendingList = id
    case .listed(let found):
      configSources[key]?.updateContents(found.first?.value)
      let watch = session.nextWatchID()
      if let request = configSources[key]?.informer.startWatch(watch) {
        context.effects.append(.store(.watch(watch, request)))
      }
      performSourceInformerAction(
        configSources[key]?.informer.dueAction(now: context.now), with: key, &context)
      notifyConsumerPods(of: key, isChanged: true, &context)
    case .changed(let changes):
      if let last = changes.last { configSources[key]?.updateContents(last.value?.value) }
      notifyConsumerPods(of: key, isChanged: !changes.isEmpty, &context)
    case .requestProgress(let watch): context.effects.append(.store(.requestProgress(watch)))
    case .pause(let status):
      // Log the failure only if a pod is waiting for the object. The revision that deletes the last
      // pod also revokes access, so this watch may fail before the pod's deletion is seen.
      let isAwaited =
        configSources[key]?.consumerPods.keys.contains { pods[$0]?.configSources == nil } == true
      guard isAwaited else { return }
      context.log(
        "failed to read a pod's ConfigMaps and Secrets",
        [["key", StoreKey.object(key).bytes.text], ["cause", status?.text ?? "no response"]])
    case nil: break
    }
  }

  private mutating func notifyConsumerPods(
    of key: ObjectKey, isChanged: Bool, _ context: inout StepContext
  ) {
    let readers =
      configSources[key]?.consumerPods.keys.filter { isChanged || pods[$0]?.configSources == nil }
      ?? []
    for uid in readers.sorted() where applyConfigSources(to: uid, at: context.moment) {
      planPod(uid, &context)
    }
  }

  /// Passes a pod its ConfigMaps and Secrets once all are current. Returns whether they changed.
  private mutating func applyConfigSources(to uid: String, at moment: ClockReading) -> Bool {
    guard let keys = sourcesByPod[uid], keys == pods[uid]?.watchedConfigSources else {
      return false
    }
    var contents = ConfigSourceContents()
    for key in keys {
      guard let source = configSources[key], source.isCurrent(for: uid) else { return false }
      contents.files[key] = source.files
      contents.variables[key] = source.variables
    }
    guard contents != pods[uid]?.configSources else { return false }
    let decodingContext = decodingContext
    pods[uid]?.update(sources: contents, for: decodingContext, at: moment)
    return true
  }
}

extension Sequence<ObjectKey> {
  /// The keys in a deterministic order, so that the agent's behavior does not depend on hashing.
  fileprivate var inStoreOrder: [ObjectKey] {
    sorted { StoreKey.object($0).bytes < StoreKey.object($1).bytes }
  }
}
