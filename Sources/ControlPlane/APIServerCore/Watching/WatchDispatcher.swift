import Base
import HTTP
import Objects
import Schemas

/// All open watches of an API server, and the progress of each.
///
///     objects --all sent--> lagging --at the window's end--> live --congested--> lagging
///                              +--out of the window--> ended with 410
///
/// A live watch has been sent every change in the window (the `RecentChangeBuffer`). A lagging
/// watch keeps only its position in the window, and catches up in slices, so that it does not delay
/// the others.
struct WatchDispatcher: Sendable {
  /// The maximum bytes for one lagging watch in one loop iteration.
  private static let batchBytesMax = 64 << 10
  private static let batchChangesMax = 4096
  /// Up to this many initial objects are sent without waiting for a time slice.
  private static let fewObjectsMax = 16
  static let bookmarkPeriod = Duration.seconds(60)
  /// A watch that lags has this long to catch up when its kind's definition changes.
  private static let drainTimeout = Duration.milliseconds(500)

  private struct Watcher: Sendable {
    let id: RequestID
    let parameters: WatchParameters
    let encodingID: Int
    var deadline: Instant
    var phase: Phase
    /// Changes up to this revision are not sent, because the client already has them.
    var after: Int64
    var isCongested = false
    var hasSentColumns = false
    var bookmarkDue: Instant?
    /// Non-nil if a webhook converts the kind's objects.
    var conversions: WatchConversions?

    var nextDue: Instant { min(deadline, bookmarkDue ?? deadline) }

    enum Phase: Sendable {
      /// The remaining initial objects, and the sequence number of the first change after them.
      case objects(ArraySlice<StoredObject>, marksEnd: Bool, then: Int)
      /// The sequence number of the next change to scan.
      case lagging(Int)
      case live
    }
  }

  /// The next timer of a watch. Older entries for the same watch are ignored.
  private struct Timer: Comparable, Sendable {
    let at: Instant
    let id: RequestID
    let slot: Int

    static func < (left: Timer, right: Timer) -> Bool { (left.at, left.id) < (right.at, right.id) }
  }

  private var watchers: [Watcher?] = []
  private var freeSlots: [Int] = []
  private var slots: [RequestID: Int] = [:]
  private var index = WatcherIndex()
  private var frames = WatchFrameCache()
  var messages = ProtobufMessageCache()
  private var timers = Heap<Timer>()
  /// The indexes of the watches that have not caught up and are not congested, oldest first.
  private var pending: [Int] = []
  /// The watches that have many initial objects left, and wait for time slices like lists.
  private var listing: Set<RequestID> = []
  /// The watches in `listing` that are not yet queued in `FairWorkScheduler`. `APICore` removes and
  /// queues them.
  var newlyListing = Deque<RequestID>()
  private var nextLiveChange = 0

  var count: Int { slots.count }
  func contains(_ id: RequestID) -> Bool { slots[id] != nil }
  var nextDue: Instant? { timers.first?.at }
  /// Whether any watch has more to send immediately.
  var isDue: Bool { !pending.isEmpty }

  // MARK: - Opening and closing

  /// Returns false if the watch resumes from a revision older than the retained changes.
  func canStart(_ plan: WatchParameters, in cache: WatchCache) -> Bool {
    guard case .after(let revision) = plan.start else { return true }
    return cache.recentChanges.resumePoint(after: revision, of: plan.scope.kind) != nil
  }

  mutating func openWatch(
    _ id: RequestID, _ plan: WatchParameters, in cache: WatchCache, now: ClockReading
  ) -> [APICore.Effect] {
    let style = WatchEncoding(plan.representation, plan.scope.kind)
    var fields = style.headers
    fields.append(warnings: plan.warnings)
    var effects: [APICore.Effect] = [.head(id, .ok, fields)]
    var after = cache.revision
    let phase: Watcher.Phase
    switch plan.start {
    case .objects(let marksEnd):
      let objects = HeartbeatLease.withRenewTime(
        plan.scope.candidates(in: cache.view, cache.labels), of: plan.scope.kind, in: cache.view,
        now: now.wall)
      phase = .objects(objects, marksEnd: marksEnd, then: cache.recentChanges.end)
    case .now: phase = .lagging(cache.recentChanges.end)
    case .after(let revision):
      let resumed = cache.recentChanges.resumePoint(after: revision, of: plan.scope.kind)
      guard let resumed,
        plan.mayReplayEarlierVersions
          || !EarlierSecretAccess.replaysEarlierVersion(from: resumed.number, plan.scope, cache)
      else {
        let status =
          resumed == nil
          ? Self.tooOldError(revision, cache.recentChanges) : EarlierSecretAccess.expired(revision)
        effects.append(.body(id, style.encodeError(status), isLast: false))
        effects.append(.body(id, Bytes(), isLast: true))
        return effects
      }
      after = resumed.after
      phase = .lagging(resumed.number)
    }
    let deadline = now.instant + plan.lifetime
    let slot = freeSlots.popLast() ?? watchers.count
    if slot == watchers.count { watchers.append(nil) }
    var watcher = Watcher(
      id: id, parameters: plan, encodingID: frames.acquireEncodingID(of: style), deadline: deadline,
      phase: phase,
      after: after)
    if plan.allowsBookmarks { watcher.bookmarkDue = now.instant + Self.bookmarkPeriod }
    watcher.conversions = WatchConversions(plan.scope.kind)
    watchers[slot] = watcher
    slots[id] = slot
    index.insert(id, slot: slot, plan.scope)
    timers.insert(Timer(at: watcher.nextDue, id: id, slot: slot))
    pending.append(slot)
    return effects
  }

  private static func tooOldError(_ revision: Int64, _ window: RecentChangeBuffer) -> APIStatus {
    APIStatus(410, "Expired", "too old resource version: \(revision) (\(window.startRevision))")
  }

  mutating func removeWatch(_ id: RequestID) {
    guard let slot = slots.removeValue(forKey: id), let watcher = watchers[slot] else { return }
    index.remove(id, watcher.parameters.scope)
    frames.releaseEncodingID(watcher.encodingID)
    pending.removeAll { $0 == slot }
    watchers[slot] = nil
    freeSlots.append(slot)
  }

  private mutating func endWatch(_ id: RequestID, _ effects: inout [APICore.Effect]) {
    removeWatch(id)
    effects.append(.body(id, Bytes(), isLast: true))
  }

  /// Ends every watch. Clients resume from their last revision, here or on another server.
  mutating func endAllWatches() -> [APICore.Effect] {
    var effects: [APICore.Effect] = []
    for id in slots.keys.sorted() { endWatch(id, &effects) }
    return effects
  }

  // MARK: - Backpressure

  mutating func markCongested(_ id: RequestID) {
    guard let slot = slots[id] else { return }
    watchers[slot]?.isCongested = true
    pending.removeAll { $0 == slot }
    if case .live? = watchers[slot]?.phase { watchers[slot]?.phase = .lagging(nextLiveChange) }
  }

  mutating func markWritable(_ id: RequestID) {
    guard let slot = slots[id], watchers[slot]?.isCongested == true else { return }
    watchers[slot]?.isCongested = false
    pending.append(slot)
  }

  // MARK: - Changes

  mutating func apply(
    _ update: WatchCache.Update, in cache: WatchCache, now: ClockReading
  ) -> [APICore.Effect] {
    defer { nextLiveChange = cache.recentChanges.end }
    // The intermediate changes are unknown. Clients resume from their last revision and get a 410.
    if update.isRelist { return endAllWatches() }
    var effects: [APICore.Effect] = []
    if cache.recentChanges.first > nextLiveChange { markAllLagging() }
    for number in max(nextLiveChange, cache.recentChanges.first)..<cache.recentChanges.end {
      let change = cache.recentChanges[number]
      for slot in index.slots(of: change.key) {
        guard case .live? = watchers[slot]?.phase else { continue }
        if watchers[slot]?.conversions == nil {
          sendChange(slot, number, change, now, &effects)
        } else {
          watchers[slot]?.phase = .lagging(number)
          pending.append(slot)
        }
      }
    }
    for change in update.changes { endOutdatedWatches(by: change, now) }
    return effects
  }

  /// Ends the watches of a custom kind whose CRD has changed or been deleted. Their clients resume
  /// with the new definition.
  private mutating func endOutdatedWatches(by change: ObjectChange, _ now: ClockReading) {
    guard let old = change.old, let key = old.objectKey, key.kind == .customResourceDefinition,
      old.meta.generation != change.new?.meta.generation, change.new?.meta.isBeingDeleted != true
    else { return }
    for slot in watchers.indices {
      guard let watcher = watchers[slot],
        watcher.parameters.scope.kind.custom?.definition.object.key == old.key
      else { continue }
      // A lagging watch must still receive the final deletions.
      let isLive = if case .live = watcher.phase { true } else { false }
      let end = min(watcher.deadline, now.instant + (isLive ? .zero : Self.drainTimeout))
      watchers[slot]?.deadline = end
      timers.insert(Timer(at: end, id: watcher.id, slot: slot))
    }
  }

  /// Marks all live watches as lagging, after more changes arrived at once than the buffer holds.
  private mutating func markAllLagging() {
    for slot in slots.values.sorted() {
      guard case .live? = watchers[slot]?.phase else { continue }
      watchers[slot]?.phase = .lagging(nextLiveChange)
      pending.append(slot)
    }
  }

  /// Sends a change to one watch. An object that starts or stops matching the selector is reported
  /// as added or deleted.
  private mutating func sendChange(
    _ slot: Int, _ number: Int, _ change: CachedObjectChange, _ now: ClockReading,
    _ effects: inout [APICore.Effect]
  ) {
    guard let watcher = watchers[slot], change.revision > watcher.after else { return }
    let selector = watcher.parameters.scope.selector
    let isEverything = selector.isEverything
    func objectState(_ version: CachedObjectChange.Version) -> ObjectAtRevision {
      let stored = ObjectAtRevision(change.key, version.value, revision: change.revision)
      return watcher.conversions?.convertedObject(stored) ?? stored
    }
    func matchesSelector(_ version: CachedObjectChange.Version?) -> Bool {
      guard let version, !isEverything else { return version != nil }
      return selector.matches(change.key, version.attributes)
        && (!selector.fields.hasCustomFields
          || selector.fields.matchesCustomFields(objectState(version)))
    }
    let (was, isNow) = (matchesSelector(change.old), matchesSelector(change.new))
    guard let version = isNow ? change.new : was ? change.old : nil else { return }
    let type: WatchEventType = was && isNow ? .modified : isNow ? .added : .deleted
    let frame = frames.frame(
      type, number, objectState(version), style: watcher.encodingID, columns: needsColumns(slot),
      now: now.wall)
    effects.append(.body(watcher.id, frame, isLast: false))
  }

  /// Returns true only for the first frame of a table watch, and records that.
  private mutating func needsColumns(_ slot: Int) -> Bool {
    guard let watcher = watchers[slot], !watcher.hasSentColumns else { return false }
    switch watcher.parameters.representation.form {
    case .full, .partial: return false
    case .table:
      watchers[slot]?.hasSentColumns = true
      return true
    }
  }

  // MARK: - Time

  /// Sends the next batch of events to each lagging watch, sends bookmarks, and ends expired
  /// watches.
  mutating func servePendingWatches(_ now: ClockReading, in cache: WatchCache) -> [APICore.Effect] {
    var effects: [APICore.Effect] = []
    let slotsToServe = pending
    pending.removeAll(keepingCapacity: true)
    for slot in slotsToServe {
      if let watcher = watchers[slot], case .objects(let rest, _, _) = watcher.phase,
        rest.count > Self.fewObjectsMax || listing.contains(watcher.id)
      {
        if listing.insert(watcher.id).inserted { newlyListing.append(watcher.id) }
      } else {
        sendNextBatch(slot, cache, now, &effects)
      }
    }
    while let due = timers.first, due.at <= now.instant {
      _ = timers.popFirst()
      handleTimer(due, cache, now, &effects)
    }
    return effects
  }

  /// Sends the next batch of initial objects to a watch from `newlyListing`. Returns nil if it is
  /// closed or congested.
  mutating func sendInitialObjectBatch(
    of id: RequestID, _ now: ClockReading, in cache: WatchCache
  ) -> [APICore.Effect]? {
    guard listing.remove(id) != nil, let slot = slots[id], watchers[slot]?.isCongested == false
    else { return nil }
    var effects: [APICore.Effect] = []
    pending.removeAll { $0 == slot }
    sendNextBatch(slot, cache, now, &effects)
    return effects
  }

  private mutating func handleTimer(
    _ due: Timer, _ cache: WatchCache, _ now: ClockReading, _ effects: inout [APICore.Effect]
  ) {
    guard slots[due.id] == due.slot, let watcher = watchers[due.slot] else { return }
    let isExpired = watcher.deadline <= now.instant
    if let bookmarkDue = watcher.bookmarkDue, isExpired || bookmarkDue <= now.instant {
      if case .live = watcher.phase, cache.revision >= watcher.after {
        let frame = frames[watcher.encodingID].encodeBookmark(
          at: cache.revision, marksInitialEnd: false, columns: needsColumns(due.slot))
        effects.append(.body(watcher.id, frame, isLast: false))
      }
      watchers[due.slot]?.bookmarkDue = now.instant + Self.bookmarkPeriod
    }
    if isExpired { return endWatch(watcher.id, &effects) }
    let next = watchers[due.slot]?.nextDue ?? watcher.deadline
    timers.insert(Timer(at: next, id: due.id, slot: due.slot))
  }

  /// Sends the next batch of events to a watch that has not caught up.
  private mutating func sendNextBatch(
    _ slot: Int, _ cache: WatchCache, _ now: ClockReading, _ effects: inout [APICore.Effect]
  ) {
    guard let count = prepareNextBatch(slot, cache, now, &effects), let watcher = watchers[slot]
    else {
      return
    }
    switch watcher.phase {
    case .live: return
    case .objects(var rest, let marksEnd, let then):
      let style = frames[watcher.encodingID]
      var bytes = 0
      let selector = watcher.parameters.scope.selector
      let left = max(0, rest.count - min(count, IncrementalListScan.batchSize))
      while bytes < Self.batchBytesMax, rest.count > left, let object = rest.popFirst() {
        guard selector.matches(object), var state = ObjectAtRevision(object) else { continue }
        if let conversions = watcher.conversions {
          state = conversions.convertedObject(state)
          guard selector.fields.matchesCustomFields(state) else { continue }
        }
        let frame = initialFrame(of: state, slot, style, now)
        effects.append(.body(watcher.id, frame, isLast: false))
        bytes += frame.count
      }
      if !rest.isEmpty {
        watchers[slot]?.phase = .objects(rest, marksEnd: marksEnd, then: then)
        return pending.append(slot)
      }
      if marksEnd {
        let frame = style.encodeBookmark(
          at: watcher.after, marksInitialEnd: true, columns: needsColumns(slot))
        effects.append(.body(watcher.id, frame, isLast: false))
      }
      watchers[slot]?.phase = .lagging(then)
      guard watcher.conversions == nil else { return pending.append(slot) }
      if !catchUp(slot, then..<then + Self.batchChangesMax, cache, now, &effects) {
        pending.append(slot)
      }
    case .lagging(let number):
      let numbers = number..<number + min(count, Self.batchChangesMax)
      if !catchUp(slot, numbers, cache, now, &effects) { pending.append(slot) }
    }
  }

  private mutating func initialFrame(
    of state: ObjectAtRevision, _ slot: Int, _ style: WatchEncoding, _ now: ClockReading
  ) -> Bytes {
    guard style.representation.encoding == .protobuf else {
      return style.encodeEvent(.added, state, columns: needsColumns(slot), now: now.wall)
    }
    let message = messages.message(of: state, as: style.kind, style.representation)
    return style.encodeEvent(.added, state.key, message: message?.bytes)
  }

  /// Returns false while there is more to send.
  private mutating func catchUp(
    _ slot: Int, _ numbers: Range<Int>, _ cache: WatchCache, _ now: ClockReading,
    _ effects: inout [APICore.Effect]
  ) -> Bool {
    guard let watcher = watchers[slot] else { return true }
    guard numbers.lowerBound >= cache.recentChanges.first else {
      failWatch(watcher, Self.tooOldError(watcher.after, cache.recentChanges), &effects)
      return true
    }
    var next = numbers.lowerBound
    var bytes = 0
    let last = min(cache.recentChanges.end, numbers.upperBound)
    while next < last, bytes < Self.batchBytesMax {
      let change = cache.recentChanges[next]
      if watcher.parameters.scope.covers(change.key) {
        let before = effects.count
        sendChange(slot, next, change, now, &effects)
        if effects.count > before, case .body(_, let frame, _) = effects[before] {
          bytes += frame.count
        }
      }
      next += 1
    }
    guard next == cache.recentChanges.end else {
      watchers[slot]?.phase = .lagging(next)
      return false
    }
    watchers[slot]?.phase = .live
    return true
  }

  // MARK: - Conversion webhooks

  /// Returns how many of a watch's next objects or changes can be sent now. Returns nil if a
  /// webhook must convert some first; `handleConversionResponse` then resumes the watch.
  private mutating func prepareNextBatch(
    _ slot: Int, _ cache: WatchCache, _ now: ClockReading, _ effects: inout [APICore.Effect]
  ) -> Int? {
    guard let watcher = watchers[slot], var conversions = watcher.conversions else { return .max }
    guard !conversions.isConverting else { return nil }
    let batch: WatchConversions.Batch
    switch watcher.phase {
    case .live: return .max
    case .objects(let rest, _, _): batch = .init(rest, watcher.parameters.scope)
    case .lagging(let number):
      guard number >= cache.recentChanges.first else { return .max }
      let numbers = number..<min(cache.recentChanges.end, number + Self.batchChangesMax)
      batch = .init(numbers.lazy.map { cache.recentChanges[$0] }, watcher.parameters.scope)
    }
    do throws(APIStatus) {
      let seed = watcher.id.number &+ UInt64(now.instant.nanoseconds)
      let shellRequest = try conversions.conversionRequest(for: batch, in: cache.view, seed: seed)
      watchers[slot]?.conversions = conversions
      guard let shellRequest else { return batch.count }
      effects.append(.callShell(watcher.id, shellRequest))
    } catch {
      failWatch(watcher, error, &effects)
    }
    return nil
  }

  /// Resumes a watch with a conversion webhook's response. A failure ends the watch.
  mutating func handleConversionResponse(_ id: RequestID, _ shellResponse: ShellResponse)
    -> [APICore.Effect]
  {
    guard let slot = slots[id], let watcher = watchers[slot] else { return [] }
    var effects: [APICore.Effect] = []
    do throws(APIStatus) {
      try watchers[slot]?.conversions?.record(shellResponse)
      if !watcher.isCongested { pending.append(slot) }
    } catch {
      failWatch(watcher, error, &effects)
    }
    return effects
  }

  private mutating func failWatch(
    _ watcher: Watcher, _ status: APIStatus, _ effects: inout [APICore.Effect]
  ) {
    effects.append(.body(watcher.id, frames[watcher.encodingID].encodeError(status), isLast: false))
    endWatch(watcher.id, &effects)
  }
}
