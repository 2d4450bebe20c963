import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit

/// Handles lists and watches, and queues the keys that the changes affect.
extension ControlComponent {
  mutating func handleWatchDelivery(_ watch: StoreWatchID, _ delivery: StoreWatchDelivery) {
    // Do not buffer a delivery without events, because it may answer a progress request.
    if isStandby, case .events(let revision, let events) = delivery, !events.isEmpty,
      let candidates = informerOfCollection[.candidates], informers[candidates].watch != watch
    {
      return bufferedEvents.append(events, upTo: revision, of: watch)
    }
    applyBufferedEvents()
    apply(delivery, of: watch)
  }

  /// Whether a standby may keep buffering events. It applies them before it reconciles anything.
  mutating func mayBufferEvents() -> Bool {
    if bufferedEvents.isEmpty { return true }
    guard isStandby, !bufferedEvents.isFull, now.instant < bufferedEvents.flushTime else {
      return false
    }
    for index in runners.indices {
      guard runners[index].isIdle(at: now.instant) else { return false }
    }
    return true
  }

  mutating func applyBufferedEvents() {
    guard !bufferedEvents.isEmpty else { return }
    bufferedEvents.flushTime = now.instant + configuration.standbyDelay
    for (watch, delivery) in bufferedEvents.flush() { apply(delivery, of: watch) }
  }

  private mutating func apply(_ delivery: StoreWatchDelivery, of watch: StoreWatchID) {
    guard let index = informers.firstIndex(where: { $0.watch == watch }) else { return }
    if case .compacted = delivery {
      log(
        "watch revision was compacted; relisting", warning: false,
        [["collection", collectionName(index)]])
    }
    performInformerAction(
      index, informers[index].handle(delivery, now: now.instant, random: &random))
  }

  func shouldWatch(_ collection: KeyCollection) -> Bool {
    !isInColdStandby || collection == .candidates
  }

  /// Starts watching the collections that a cold standby skipped.
  mutating func leaveColdStandby() {
    let unwatched = informers.indices.filter { !shouldWatch(collections[$0]) }
    isInColdStandby = false
    for index in unwatched { performInformerAction(index, informers[index].startListing()) }
  }

  mutating func handleListResult(_ index: Int, _ result: StoreResult) {
    let next = informers[index].handle(result, now: now.instant, random: &random)
    // No reconciler runs before the first list is complete, so each page is decoded on arrival.
    // Decoding a large cluster in one event loop iteration would take longer than the lease TTL.
    if case .list = next, case .range(let page) = result, !informers[index].isListed,
      !collections[index].isGroup, collections[index] != .objects(.customResourceDefinition)
    {
      applyInformerChanges(page.kvs.map { Informer.Change(key: $0.key, value: $0) }, to: index)
    }
    performInformerAction(index, next)
  }

  /// Performs an informer's next action: sends its request, or applies its changes to the cache.
  mutating func performInformerAction(_ index: Int, _ next: Informer.Action?) {
    switch next {
    case .list(let request): sendStoreCall(.range(request), for: .list(index))
    case .listed(let found):
      // Forget the collection's unreadable keys. Applying the list adds back those that still
      // exist.
      view.unreadable = view.unreadable.filter { $0.key.collection != collections[index] }
      applyInformerChanges(
        Informer.changes(found, against: view.objects(in: collections[index])), to: index)
      // A list omits objects that were created and deleted since the last event, such as a pod that
      // a plan created and a user deleted. Nothing else would requeue their owners. The first list
      // of a new group cannot have missed anything.
      if !collections[index].isGroup || informers[index].listCount > 1 {
        for reader in readers[index] where runners[reader].isActive { enqueueAllKeys(reader) }
      }
      let watch = nextWatchID()
      emit(.store(.watch(watch, informers[index].startWatch(watch))))
      informerDidAdvance(index)
    case .changed(let changes):
      applyInformerChanges(changes, to: index)
      informerDidAdvance(index)
    case .requestProgress(let watch): emit(.store(.requestProgress(watch)))
    case .pause(let status):
      guard let status else { return }
      log(
        "the store rejected a list or watch request",
        [["collection", collectionName(index)], ["status", status.text]])
    case nil: break
    }
  }

  private func collectionName(_ index: Int) -> String { collections[index].prefix.text }

  /// Called when the informer has reached a new revision.
  private mutating func informerDidAdvance(_ index: Int) {
    let revision = informers[index].revision
    storeRevision = max(storeRevision, revision)
    for reader in runners.indices {
      runners[reader].queue.recordProgress(informer: index, to: revision)
    }
    if collections[index] == .candidates { evaluateElections() }
    for reader in runners.indices where !runners[reader].isActive {
      if runners[reader].informers.contains(index) { activateIfSynced(reader) }
    }
  }

  mutating func requireInformerRevision(_ index: Int, _ revision: Int64) {
    informers[index].requireRevision(revision)
    performInformerAction(index, informers[index].dueAction(now: now.instant))
  }

  // MARK: - Changes

  private mutating func applyInformerChanges(_ changes: [Informer.Change], to index: Int) {
    let isStandby = isStandby
    var hasReplacedUnreadable = false
    for change in changes {
      if configuration.plantedBug.is(.lostWatchEvent),
        collections[index] != .candidates, random.randomBool(Probability(1, in: 20))
      {
        continue
      }
      guard let key = StoreKey(change.key),
        key.reportingNode == nil || NodeReportDecoder.isValid(key: change.key)
      else {
        let text = String(decoding: change.key.array.prefix(300), as: UTF8.self)
        // WireGuard public keys are not logged as unrecognized: they are valid, but only the nodes'
        // proxies use them.
        if change.value != nil, !change.key.hasPrefix(Bytes("/network/wireguard/")) {
          log("ignoring an unrecognized key in the store", [["key", text]])
        }
        continue
      }
      if !view.unreadable.isEmpty, view.unreadable.removeValue(forKey: key) != nil {
        hasReplacedUnreadable = true
      }
      let (old, new) = updateView(change, at: key)
      if let key = (new ?? old)?.objectKey, key.kind == .customResourceDefinition {
        updateGroupInformer(ofDefinition: key.name)
      }
      let isUnreadable = change.value != nil && new == nil
      let crashContext = configuration.crashContext
      let revision = crashContext == nil ? 0 : view.revision(of: key, cachedAs: new)
      for reader in readers[index] where runners[reader].isActive {
        crashContext?.setCurrentWork(
          reconciler: runners[reader].name, key: change.key, revision: revision)
        var keys = notifyReconciler(reader, of: key, old: old, new: new)
        if isUnreadable, case .object(let key) = key {
          keys += runners[reader].reconciler.affectedKeys(unreadable: key, in: view)
        }
        for key in keys {
          if isStandby && !runners[reader].electsLeader {
            runners[reader].queue.add(key, at: now.instant + standbyDelay)
          } else {
            runners[reader].queue.add(key)
          }
        }
      }
    }
    // Requeue everything, because it is unknown which work keys the previously unreadable object
    // affected.
    if hasReplacedUnreadable {
      for reader in readers[index] where runners[reader].isActive { enqueueAllKeys(reader) }
    }
  }

  /// Passes a change to a reconciler, and returns the keys to reconcile.
  private mutating func notifyReconciler(
    _ reader: Int, of key: StoreKey, old: StoredObject?, new: StoredObject?
  ) -> [WorkKey] {
    var old = old
    if !runners[reader].withheldKeys.isEmpty, runners[reader].withheldKeys.remove(key) != nil {
      old = nil
      if new == nil { enqueueAllKeys(reader) }
    }
    if old == nil && new == nil { return [] }
    runners[reader].viewIndex?.update(old: old, new: new, in: view)
    return runners[reader].reconciler.affectedKeys(old: old, new: new, in: view)
  }

  /// Whether this process leads none of its elections. Reconcilers without leader election run in
  /// every replica, but one is enough, so a standby delays them to let the leader's process write
  /// first.
  var isStandby: Bool {
    for index in runners.indices where runners[index].election?.isLeading == true { return false }
    return hasElections
  }

  /// How long a standby waits before it reconciles a key. It waits longer after a write conflict,
  /// which shows that the leader is running but slow, because duplicate work would slow it further.
  private var standbyDelay: Duration {
    let isLeaderBusy = lastStandbyConflict.map { now.instant < $0 + .seconds(10) } ?? false
    return configuration.standbyDelay * (isLeaderBusy ? 5 : 1)
  }

  // MARK: - Activation

  /// Activates a reconciler once its informers have listed and, for a leader, have caught up with
  /// the store.
  mutating func activateIfSynced(_ index: Int) {
    guard !runners[index].isActive else { return }
    let own = runners[index].informers
    guard own.allSatisfy({ informers[$0].isListed }) else { return }
    switch runners[index].election {
    case nil: break
    case .catchingUp(let created, let until):
      guard own.allSatisfy({ informers[$0].revision >= until }) else { return }
      runners[index].election = .active(created)
    case .waiting, .campaigning, .standby, .reading, .active, .resigning: return
    }
    recordCrashAttribution(.everything, in: index)
    let visible = viewWithoutQuarantined(for: index)
    runners[index].activate(on: visible)
    log("starting reconciler", warning: false, [["reconciler", runners[index].reconciler.name]])
    // The store may have been unavailable, so nodes could not renew their Leases
    // (tryUpdateNodeHealth).
    view.resetLeaseRenewals(at: now.wall)
    enqueueAllKeys(index)
  }

  private mutating func enqueueAllKeys(_ index: Int) {
    let reconciler = runners[index].reconciler
    runners[index].queue.add(.everything)
    for key in view.unreadableObjects().compactMap(\.objectKey) {
      for key in reconciler.affectedKeys(unreadable: key, in: view) {
        runners[index].queue.add(key)
      }
    }
    runners[index].objectsToQueue = []
    runners[index].collectionsToQueue = reconciler.collections.sorted()[...]
    continueQueueingAllKeys(index)
  }

  /// Queues the keys of as many objects as the current call of `step` allows. The reconciler is
  /// active, so it is notified of the objects that are created or deleted in the meantime.
  mutating func continueQueueingAllKeys(_ index: Int) {
    while remainingObjectsToQueue > 0, runners[index].isQueueingAllKeys() {
      guard let listed = runners[index].objectsToQueue.popFirst() else {
        let collection = runners[index].collectionsToQueue.removeFirst()
        let objects = view.objects(in: collection)
        if !objects.isEmpty { runners[index].objectsToQueue = objects }
        continue
      }
      // An empty slice would retain all objects of the collection.
      if runners[index].objectsToQueue.isEmpty { runners[index].objectsToQueue = [] }
      remainingObjectsToQueue -= 1
      guard let object = view[listed.key], !isQuarantined(.key(object.key), in: index) else {
        continue
      }
      recordCrashAttribution(.key(object.key), in: index)
      for key in runners[index].reconciler.affectedKeys(old: nil, new: object, in: view) {
        runners[index].queue.add(key)
      }
    }
  }
}
