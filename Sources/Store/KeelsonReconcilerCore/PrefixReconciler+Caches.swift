import Base
import EtcdAPI
import Informers

/// Lists and watches the prefixes, and decides which changes queue a key.
extension PrefixReconciler {
  func cachedEntry(_ key: Bytes, in source: WatchedPrefix) -> PrefixCache.Entry? {
    caches[source]?.entries[key]
  }

  func prefix(of source: WatchedPrefix) -> Bytes {
    switch source {
    case .desired: configuration.keys.desired
    case .actual: configuration.keys.actual
    case .markers: configuration.keys.markers
    case .candidates: election.prefix
    }
  }

  mutating func startCache(_ source: WatchedPrefix) {
    caches[source] = PrefixCache(prefix(of: source))
    updateInformer(source) { informer, _, _ in informer.startListing() }
  }

  mutating func dropCache(_ source: WatchedPrefix) {
    if let watch = caches.removeValue(forKey: source)?.informer.watch {
      emit(.store(.cancelWatch(watch)))
    }
    requests = requests.filter { $0.value.purpose != .list(source) }
  }

  mutating func handleListPage(_ result: StoreResult, of source: WatchedPrefix) {
    updateInformer(source) { $0.handle(result, now: $1, random: &$2) }
  }

  mutating func handle(_ delivery: StoreWatchDelivery, of watch: StoreWatchID) {
    guard let source = WatchedPrefix.allCases.first(where: { caches[$0]?.informer.watch == watch })
    else { return }
    updateInformer(source) { $0.handle(delivery, now: $1, random: &$2) }
  }

  mutating func performDueInformerActions() {
    for source in WatchedPrefix.allCases {
      updateInformer(source) { informer, now, _ in informer.dueAction(now: now) }
    }
  }

  private mutating func updateInformer(
    _ source: WatchedPrefix, _ update: (inout Informer, Instant, inout PRNG) -> Informer.Action?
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
    case .changed(let events):
      changes = events.compactMap { cache.applyWatchEvent($0.key, $0.value) }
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
    safeguards.highestRevision = max(safeguards.highestRevision, cache.informer.revision)
    if source != .candidates {
      for change in changes { handleCacheChange(change, in: source) }
      queue.recordProgress(informer: source.rawValue, to: cache.informer.revision)
      queueAllKeysIfListed()
    }
    stopIfDenied(rejection, to: .read, cache.informer.prefix)
  }

  private mutating func handleCacheChange(_ change: PrefixCache.Change, in source: WatchedPrefix) {
    let key = change.key
    guard ReconcilerPrefixes.isSupportedKey(key) else {
      if source == .desired { skipUnsupportedKey(change) }
      return
    }
    guard leadership == .active else { return }
    trackDeletion(of: key)
    switch source {
    case .desired:
      scheduleReport()
      if configuration.keys.isBatch {
        postponeBatchForDebounce()
      } else {
        handleDesiredKeyChange(key)
      }
    case .actual:
      let written = ownWrites.removeValue(forKey: key)
      guard written == nil || written != change.entry?.value else { return }
      convergedKeys[key] = nil
      queue.add(key)
    case .markers:
      // Queue the key only if its status key was deleted or created unexpectedly. Each attempt may
      // rewrite the status key, and that must not trigger a retry before the backoff ends.
      let isDesired = desiredEntry(key) != nil
      let isUnexpected = !change.existed && (!isDesired || foreignKeys.contains(key))
      if change.entry == nil { convergedKeys[key] = nil }
      if change.entry == nil ? isDesired : isUnexpected { queue.add(key) }
    case .candidates: break
    }
  }

  private mutating func skipUnsupportedKey(_ change: PrefixCache.Change) {
    scheduleReport()
    if change.entry == nil {
      skippedKeys.remove(change.key)
    } else if skippedKeys.insert(change.key).inserted {
      warn(
        "skipping a key: the part after the prefix must be 1 to "
          + "\(ReconcilerPrefixes.keyBytesMax) bytes of UTF-8 without NUL",
        [["key", GoStringFormatting.quoted(change.key.prefix(200))]])
    }
  }

  /// Queues every key once all prefixes are listed. Keys that look up to date get low priority.
  private mutating func queueAllKeysIfListed() {
    guard leadership == .listing,
      WatchedPrefix.leaderOnly.allSatisfy({ caches[$0]?.informer.isListed == true })
    else { return }
    leadership = .active
    scheduleReport(after: .zero)
    let isBatch = configuration.keys.isBatch
    if isBatch { buildBatchValue() }
    let sources = isBatch ? [.actual, .markers] : WatchedPrefix.leaderOnly
    let keys = Set(sources.compactMap { caches[$0]?.entries.keys }.joined())
      .union(isBatch ? [ReconcilerPrefixes.batchKey] : []).filter(ReconcilerPrefixes.isSupportedKey)
    if configuration.runsOnce, singlePass.remaining == nil { singlePass.remaining = keys }
    for key in keys.sorted() {
      let record = ReconcileRecord(cachedEntry(key, in: .markers)?.value ?? Bytes())
      let desired = desiredEntry(key)?.modRevision
      if let error = record.error { failingKeys[key] = (record.errorRevision, error, 0) }
      trackDeletion(of: key)
      // Stored format: a status key may contain no revision.
      let observed =
        record.revision > 0 ? record.revision : cachedEntry(key, in: .actual)?.modRevision
      if let desired, let observed, desired <= observed, record.error == nil {
        backlog.append(key)
      } else {
        queue.add(key)
      }
    }
    stopIfMostKeysAreDeleted(isFirstPass: true)
  }
}
