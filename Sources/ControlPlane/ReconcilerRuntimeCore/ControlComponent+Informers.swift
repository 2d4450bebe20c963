import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit

/// Lists, watches, and the keys that follow from what they bring.
extension ControlComponent {
  mutating func handleWatchDelivery(_ watch: StoreWatchID, _ delivery: StoreDelivery) {
    let isElection = informerOfCollection[.candidates].map { informers[$0].watch == watch } == true
    // A delivery without events may be the response to a progress request, so it is not merged.
    if case .events(let revision, let events) = delivery, !events.isEmpty, !isElection, isStandby {
      return bufferedEvents.append(events, upTo: revision, of: watch)
    }
    applyBufferedEvents()
    apply(delivery, of: watch)
  }

  /// Whether a standby may hold events for longer. It applies them before it plans anything.
  var mayBufferEvents: Bool {
    bufferedEvents.isEmpty
      || isStandby && !bufferedEvents.isFull && now.instant < bufferedEvents.flushTime
        && runners.indices.allSatisfy { runners[$0].isIdle(at: now.instant) }
  }

  mutating func applyBufferedEvents() {
    guard !bufferedEvents.isEmpty else { return }
    bufferedEvents.flushTime = now.instant + configuration.standbyDelay
    for (watch, delivery) in bufferedEvents.flush() { apply(delivery, of: watch) }
  }

  private mutating func apply(_ delivery: StoreDelivery, of watch: StoreWatchID) {
    guard let index = informers.firstIndex(where: { $0.watch == watch }) else { return }
    if case .compacted = delivery {
      log(
        "watch revision was compacted; relisting", warning: false,
        [["collection", collectionName(index)]])
    }
    performInformerAction(
      index, informers[index].handle(delivery, now: now.instant, random: &random))
  }

  func isWatched(_ collection: Collection) -> Bool { !isInColdStandby || collection == .candidates }

  /// Begins to follow the collections that a cold standby has left out.
  mutating func leaveColdStandby() {
    let unwatched = informers.indices.filter { !isWatched(collections[$0]) }
    isInColdStandby = false
    for index in unwatched { performInformerAction(index, informers[index].startListing()) }
  }

  mutating func handleListResult(_ index: Int, _ result: StoreResult) {
    let next = informers[index].handle(result, now: now.instant, random: &random)
    // No reconciler acts before the first list is complete, so each page is decoded on arrival.
    // To decode a large cluster in one step would take longer than the lease lasts.
    if case .list = next, case .range(let page) = result, !informers[index].isListed,
      !collections[index].isGroup, collections[index] != .objects(.customResourceDefinition)
    {
      apply(page.kvs.map { Informer.Change(key: $0.key, value: $0) }, to: index)
    }
    performInformerAction(index, next)
  }

  /// Does what an informer asks for, and takes over what it has found.
  mutating func performInformerAction(_ index: Int, _ next: Informer.Action?) {
    switch next {
    case .list(let request): call(.range(request), for: .list(index))
    case .listed(let found):
      // The list brings back those that still exist.
      view.unreadable = view.unreadable.filter { $0.key.collection != collections[index] }
      apply(Informer.changes(found, against: view.objects(in: collections[index])), to: index)
      // A list does not show what came and went since the last event, such as a pod that a plan
      // made and a user deleted. Nothing else would wake its owner.
      // Of a new group nothing can have been missed.
      if !collections[index].isGroup || informers[index].listCount > 1 {
        for reader in readers[index] where runners[reader].isActive { queueEverything(reader) }
      }
      let watch = nextWatchID()
      emit(.store(.watch(watch, informers[index].startWatch(watch))))
      informerDidAdvance(index)
    case .changed(let changes):
      apply(changes, to: index)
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

  /// The informer has reached another revision.
  private mutating func informerDidAdvance(_ index: Int) {
    let revision = informers[index].revision
    storeRevision = max(storeRevision, revision)
    for reader in runners.indices { runners[reader].queue.advance(informer: index, to: revision) }
    if collections[index] == .candidates { evaluateElections() }
    for reader in runners.indices where runners[reader].informers.contains(index) {
      activateIfSynced(reader)
    }
  }

  /// An informer that is behind is asked to catch up.
  mutating func requestCatchUp(_ index: Int, _ revision: Int64) {
    informers[index].requireRevision(revision)
    performInformerAction(index, informers[index].dueAction(now: now.instant))
  }

  // MARK: - Changes

  private mutating func apply(_ changes: [Informer.Change], to index: Int) {
    let isStandby = isStandby
    var hasReplacedUnreadable = false
    for change in changes {
      if configuration.plantedBug.is(.lostWatchEvent),
        collections[index] != .candidates, random.chance(Ratio(1, in: 20))
      {
        continue
      }
      guard let key = StoreKey(change.key),
        key.reportingNode == nil || ReportValidation.isValid(key: change.key)
      else {
        let text = String(decoding: change.key.array.prefix(300), as: UTF8.self)
        // Only the nodes' proxies use WireGuard public keys.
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
      let (text, revision) =
        crashContext == nil ? ("", 0) : (change.key.text, view.revision(of: .key(key)))
      for reader in readers[index] where runners[reader].isActive {
        crashContext?.set(reconciler: runners[reader].name, key: text, revision: revision)
        var keys = notify(reader, of: key, old: old, new: new)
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
    // It is not known which objects the unreadable one concerned.
    if hasReplacedUnreadable {
      for reader in readers[index] where runners[reader].isActive { queueEverything(reader) }
    }
  }

  /// Passes a change to a reconciler, and returns the keys that it wants to plan.
  private mutating func notify(
    _ reader: Int, of key: StoreKey, old: StoredObject?, new: StoredObject?
  ) -> [WorkKey] {
    var old = old
    if !runners[reader].withheldKeys.isEmpty, runners[reader].withheldKeys.remove(key) != nil {
      old = nil
      if new == nil { queueEverything(reader) }
    }
    if old == nil && new == nil { return [] }
    runners[reader].viewIndex?.update(old: old, new: new, in: view)
    return runners[reader].reconciler.affectedKeys(old: old, new: new, in: view)
  }

  /// Every copy of a reconciler without a leader may act, but one is enough: a process that leads
  /// nothing of what it stands for gives another one time to act first.
  var isStandby: Bool {
    let elections = runners.indices.lazy.compactMap { runners[$0].election }
    return !elections.isEmpty && !elections.contains(where: \.isLeading)
  }

  /// How long a standby waits before it plans a key. A conflict shows that the leader is slow, not
  /// dead. Duplicate work would slow it further, so the standby then waits longer.
  private var standbyDelay: Duration {
    let isLeaderBusy = lastStandbyConflict.map { now.instant < $0 + .seconds(10) } ?? false
    return configuration.standbyDelay * (isLeaderBusy ? 5 : 1)
  }

  // MARK: - Beginning to act

  /// A reconciler acts once its informers are listed and, for a leader, fresh.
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
    beginProcessing(.everything, in: index)
    let visible = viewWithoutQuarantined(for: index)
    runners[index].activate(on: visible)
    log("starting reconciler", warning: false, [["reconciler", runners[index].reconciler.name]])
    // The store may have been away, and the nodes' renewals with it (tryUpdateNodeHealth).
    view.resetLeaseRenewals(at: now.wall)
    queueEverything(index)
  }

  private mutating func queueEverything(_ index: Int) {
    let reconciler = runners[index].reconciler
    runners[index].queue.add(.everything)
    for key in view.unreadableObjects().compactMap(\.objectKey) {
      for key in reconciler.affectedKeys(unreadable: key, in: view) {
        runners[index].queue.add(key)
      }
    }
    for collection in reconciler.collections.sorted() {
      for object in view.objects(in: collection) where !isQuarantined(.key(object.key), in: index) {
        beginProcessing(.key(object.key), in: index)
        for key in reconciler.affectedKeys(old: nil, new: object, in: view) {
          runners[index].queue.add(key)
        }
      }
    }
  }
}
