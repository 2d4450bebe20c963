import Base
import EtcdAPI
import Informers

/// Lists and watches the prefixes, and decides which changes queue a key.
extension PrefixReconciler {
  func entry(_ key: Bytes, in source: Source) -> PrefixCache.Entry? {
    caches[source]?.entries[key]
  }

  func prefix(of source: Source) -> Bytes {
    switch source {
    case .desired: configuration.keys.desired
    case .actual: configuration.keys.actual
    case .markers: configuration.keys.markers
    case .candidates: election.prefix
    }
  }

  mutating func startCache(_ source: Source) {
    caches[source] = PrefixCache(prefix(of: source))
    updateInformer(source) { informer, _, _ in informer.startListing() }
  }

  mutating func dropCache(_ source: Source) {
    if let watch = caches.removeValue(forKey: source)?.informer.watch {
      emit(.store(.cancelWatch(watch)))
    }
    requests = requests.filter { $0.value != .list(source) }
  }

  mutating func pageReceived(_ result: StoreResult, of source: Source) {
    updateInformer(source) { $0.handle(result, now: $1, random: &$2) }
  }

  mutating func handle(_ delivery: StoreDelivery, of watch: StoreWatchID) {
    guard let source = Source.allCases.first(where: { caches[$0]?.informer.watch == watch }) else {
      return
    }
    updateInformer(source) { $0.handle(delivery, now: $1, random: &$2) }
  }

  mutating func retryLists() {
    for source in Source.allCases {
      updateInformer(source) { informer, now, _ in informer.dueAction(now: now) }
    }
  }

  private mutating func updateInformer(
    _ source: Source, _ update: (inout Informer, Instant, inout PRNG) -> Informer.Action?
  ) {
    // Remove the cache temporarily so that its dictionary is modified in place without a copy.
    guard var cache = caches.removeValue(forKey: source) else { return }
    var changes: [PrefixCache.Change] = []
    var rejection: EtcdStatus?
    switch update(&cache.informer, now, &random) {
    case .list(let request): send(.range(request), for: .list(source))
    case .listed(let list):
      counters.lists += 1
      changes = cache.replace(with: list)
      let watch = StoreWatchID(nextID())
      emit(.store(.watch(watch, cache.informer.startWatch(watch))))
    case .changed(let events): changes = events.compactMap { cache.apply($0.key, $0.value) }
    case .requestProgress(let watch): emit(.store(.requestProgress(watch)))
    case .pause(let status):
      rejection = status
      let reason = status?.text ?? "no response from the store"
      warn(
        "cannot list or watch a key prefix",
        [["prefix", cache.informer.prefix.text], ["error", reason]])
    case nil: break
    }
    caches[source] = cache
    if source != .candidates {
      for change in changes { handle(change, in: source) }
      queue.advance(informer: source.rawValue, to: cache.informer.revision)
      activateIfListed()
    }
    stopIfDenied(rejection, to: .read, cache.informer.prefix)
  }

  private mutating func handle(_ change: PrefixCache.Change, in source: Source) {
    let key = change.key
    guard ReconcilerKeys.isSupported(key) else {
      if source == .desired { skip(change) }
      return
    }
    guard leadership == .active else { return }
    switch source {
    case .desired: if configuration.keys.isBatch { debounceBatch() } else { desiredChanged(key) }
    case .actual:
      let written = ownWrites.removeValue(forKey: key)
      guard written == nil || written != change.entry?.value else { return }
      convergedKeys[key] = nil
      queue.add(key)
    case .markers:
      // Each attempt may rewrite the marker, which must not bypass the backoff.
      let isDesired = desiredEntry(key) != nil
      let isUnexpected = !change.existed && (!isDesired || foreignKeys.contains(key))
      if change.entry == nil { convergedKeys[key] = nil }
      if change.entry == nil ? isDesired : isUnexpected { queue.add(key) }
    case .candidates: break
    }
  }

  private mutating func skip(_ change: PrefixCache.Change) {
    if change.entry == nil {
      skippedKeys.remove(change.key)
    } else if skippedKeys.insert(change.key).inserted {
      warn(
        "skipping a key: the part after the prefix must be 1 to "
          + "\(ReconcilerKeys.keyBytesMax) bytes of UTF-8 without NUL",
        [["key", GoText.quoted(change.key.prefix(200))]])
    }
  }

  /// Queues every key once all prefixes are listed. Keys that look up to date go to the backlog.
  private mutating func activateIfListed() {
    guard leadership == .listing,
      Source.leaderOnly.allSatisfy({ caches[$0]?.informer.isListed == true })
    else { return }
    leadership = .active
    let isBatch = configuration.keys.isBatch
    if isBatch { readBatch() }
    let sources = isBatch ? [.actual, .markers] : Source.leaderOnly
    let keys = Set(sources.compactMap { caches[$0]?.entries.keys }.joined())
      .union(isBatch ? [ReconcilerKeys.batchKey] : []).filter(ReconcilerKeys.isSupported)
    if configuration.runsOnce, singlePass.remaining == nil { singlePass.remaining = keys }
    for key in keys.sorted() {
      let record = ReconcileRecord(entry(key, in: .markers)?.value ?? Bytes())
      let desired = desiredEntry(key)?.modRevision
      if record.error != nil { failingKeys[key] = record.errorRevision }
      // The markers of earlier releases have no revision.
      let observed = record.revision > 0 ? record.revision : entry(key, in: .actual)?.modRevision
      if let desired, let observed, desired <= observed, record.error == nil {
        backlog.append(key)
      } else {
        queue.add(key)
      }
    }
  }
}
