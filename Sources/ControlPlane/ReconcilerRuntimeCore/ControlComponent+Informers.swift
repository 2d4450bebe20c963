import Base
import EtcdAPI
import Informers
import Objects
import ReconcilerKit

/// Lists, watches, and the keys that follow from what they bring.
extension ControlComponent {
  mutating func delivered(_ watch: StoreWatchID, _ delivery: StoreDelivery) {
    let isElection = informerOfCollection[.candidates].map { informers[$0].watch == watch } == true
    // A delivery without events may be the response to a progress request, so it is not merged.
    if case .events(let revision, let events) = delivery, !events.isEmpty, !isElection, isStandby {
      return held.hold(events, upTo: revision, of: watch)
    }
    applyHeldEvents()
    apply(delivery, of: watch)
  }

  /// Whether a standby may hold events for longer. It applies them before it plans anything.
  var mayHoldEvents: Bool {
    held.isEmpty
      || isStandby && !held.isFull && now.instant < held.releaseTime
        && hosted.indices.allSatisfy { hosted[$0].isIdle(at: now.instant) }
  }

  mutating func applyHeldEvents() {
    guard !held.isEmpty else { return }
    held.releaseTime = now.instant + configuration.standbyDelay
    for (watch, delivery) in held.release() { apply(delivery, of: watch) }
  }

  private mutating func apply(_ delivery: StoreDelivery, of watch: StoreWatchID) {
    guard let index = informers.firstIndex(where: { $0.watch == watch }) else { return }
    if case .compacted = delivery {
      note(
        "watch revision was compacted; relisting", warning: false, [["collection", name(index)]])
    }
    goOn(index, informers[index].take(delivery, now: now.instant, random: &random))
  }

  func isFollowed(_ collection: Collection) -> Bool { !isDormant || collection == .candidates }

  /// Begins to follow the collections that a cold standby has left out.
  mutating func endDormancy() {
    let unfollowed = informers.indices.filter { !isFollowed(collections[$0]) }
    isDormant = false
    for index in unfollowed { goOn(index, informers[index].beginListing()) }
  }

  mutating func listed(_ index: Int, _ answer: StoreResult) {
    let next = informers[index].take(answer, now: now.instant, random: &random)
    // No reconciler acts before the first list is complete, so each page is decoded on arrival.
    // To decode a large cluster in one step would take longer than the lease lasts.
    if case .list = next, case .range(let page) = answer, !informers[index].isListed,
      !collections[index].isGroup, collections[index] != .objects(.customResourceDefinition)
    {
      apply(page.kvs.map { Informer.Change(key: $0.key, value: $0) }, to: index)
    }
    goOn(index, next)
  }

  /// Does what an informer asks for, and takes over what it has found.
  mutating func goOn(_ index: Int, _ next: Informer.Next?) {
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
        for reader in readers[index] where hosted[reader].isActing { queueEverything(reader) }
      }
      let watch = watchID()
      emit(.store(.watch(watch, informers[index].follow(watch))))
      moved(index)
    case .changed(let changes):
      apply(changes, to: index)
      moved(index)
    case .requestProgress(let watch): emit(.store(.requestProgress(watch)))
    case .pause(let status):
      guard let status else { return }
      note(
        "the store rejected a list or watch request",
        [["collection", name(index)], ["status", status.text]])
    case nil: break
    }
  }

  private func name(_ index: Int) -> String { collections[index].prefix.text }

  /// The informer has reached another revision.
  private mutating func moved(_ index: Int) {
    let revision = informers[index].revision
    storeRevision = max(storeRevision, revision)
    for reader in hosted.indices { hosted[reader].queue.advance(informer: index, to: revision) }
    if collections[index] == .candidates { judgeElections() }
    for reader in hosted.indices where hosted[reader].informers.contains(index) {
      beginIfFresh(reader)
    }
  }

  /// An informer that is behind is asked to catch up.
  mutating func want(_ index: Int, _ revision: Int64) {
    informers[index].want(revision)
    goOn(index, informers[index].due(now: now.instant))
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
          note("ignoring an unrecognized key in the store", [["key", text]])
        }
        continue
      }
      if !view.unreadable.isEmpty, view.unreadable.removeValue(forKey: key) != nil {
        hasReplacedUnreadable = true
      }
      let (old, new) = updateView(change, at: key)
      if let key = (new ?? old)?.objectKey, key.kind == .customResourceDefinition {
        followGroup(ofDefinition: key.name)
      }
      let isUnreadable = change.value != nil && new == nil
      let crashContext = configuration.crashContext
      let (text, revision) =
        crashContext == nil ? ("", 0) : (change.key.text, view.revision(of: .key(key)))
      for reader in readers[index] where hosted[reader].isActing {
        crashContext?.set(reconciler: hosted[reader].name, key: text, revision: revision)
        var keys = notify(reader, of: key, old: old, new: new)
        if isUnreadable, case .object(let key) = key {
          keys += hosted[reader].reconciler.keys(unreadable: key, in: view)
        }
        for key in keys {
          if isStandby && !hosted[reader].electsLeader {
            hosted[reader].queue.add(key, at: now.instant + standbyDelay)
          } else {
            hosted[reader].queue.add(key)
          }
        }
      }
    }
    // It is not known which objects the unreadable one concerned.
    if hasReplacedUnreadable {
      for reader in readers[index] where hosted[reader].isActing { queueEverything(reader) }
    }
  }

  /// Passes a change to a reconciler, and returns the keys that it wants to plan.
  private mutating func notify(
    _ reader: Int, of key: StoreKey, old: StoredObject?, new: StoredObject?
  ) -> [WorkKey] {
    var old = old
    if !hosted[reader].withheld.isEmpty, hosted[reader].withheld.remove(key) != nil {
      old = nil
      if new == nil { queueEverything(reader) }
    }
    if old == nil && new == nil { return [] }
    hosted[reader].viewIndex?.follow(old: old, new: new, in: view)
    return hosted[reader].reconciler.keys(old: old, new: new, in: view)
  }

  /// Every copy of a reconciler without a leader may act, but one is enough: a process that leads
  /// nothing of what it stands for gives another one time to act first.
  var isStandby: Bool {
    let candidacies = hosted.indices.lazy.compactMap { hosted[$0].candidacy }
    return !candidacies.isEmpty && !candidacies.contains(where: \.isLeading)
  }

  /// How long a standby waits before it plans a key. A conflict shows that the leader is slow, not
  /// dead. Duplicate work would slow it further, so the standby then waits longer.
  private var standbyDelay: Duration {
    let isLeaderBusy = lastStandbyConflict.map { now.instant < $0 + .seconds(10) } ?? false
    return configuration.standbyDelay * (isLeaderBusy ? 5 : 1)
  }

  // MARK: - Beginning to act

  /// A reconciler acts once its informers are listed and, for a leader, fresh.
  mutating func beginIfFresh(_ index: Int) {
    guard !hosted[index].isActing else { return }
    let own = hosted[index].informers
    guard own.allSatisfy({ informers[$0].isListed }) else { return }
    switch hosted[index].candidacy {
    case nil: break
    case .catchingUp(let created, let until):
      guard own.allSatisfy({ informers[$0].revision >= until }) else { return }
      hosted[index].candidacy = .acting(created)
    case .waiting, .campaigning, .standing, .reading, .acting, .resigning: return
    }
    beginProcessing(.everything, in: index)
    let visible = viewWithoutQuarantined(for: index)
    hosted[index].beginActing(on: visible)
    note("starting reconciler", warning: false, [["reconciler", hosted[index].reconciler.name]])
    // The store may have been away, and the nodes' renewals with it (tryUpdateNodeHealth).
    view.restartRenewals(at: now.wall)
    queueEverything(index)
  }

  private mutating func queueEverything(_ index: Int) {
    let reconciler = hosted[index].reconciler
    hosted[index].queue.add(.everything)
    for key in view.unreadableObjects().compactMap(\.objectKey) {
      for key in reconciler.keys(unreadable: key, in: view) { hosted[index].queue.add(key) }
    }
    for collection in reconciler.collections.sorted() {
      for object in view.objects(in: collection) where !isQuarantined(.key(object.key), in: index) {
        beginProcessing(.key(object.key), in: index)
        for key in reconciler.keys(old: nil, new: object, in: view) {
          hosted[index].queue.add(key)
        }
      }
    }
  }
}
