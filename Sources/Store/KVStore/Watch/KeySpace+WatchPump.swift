public import Base
public import EtcdAPI

extension KeySpace {
  /// Sends watchers the events since the last call. Returns true if more work is ready.
  ///
  /// Stops after about `bytesMax` bytes of responses. All events of a revision are in one response,
  /// unless the watch requested fragments. Watches with progress_notify get a progress notification
  /// after being idle for `progressPeriod` (`--watch-progress-notify-interval`).
  public mutating func deliverWatchEvents(
    bytesMax: Int, now: Instant, progressPeriod: Duration, header: ResponseHeader,
    into output: inout WatchOutput
  ) -> Bool {
    let writer = WatchResponseWriter(header, fragmentBytes: watchFragmentBytes)
    var budget = WatchDeliveryBudget(bytes: bytesMax, records: 32 * 1024)
    while hub.position < revision && !budget.isExhausted && damagedSegment == nil {
      notifySyncedWatchers(&budget, now, writer, &output)
    }
    sendCancellations(writer, &output)
    while !budget.isExhausted, let stream = hub.queue.popFirst() {
      serveOldestUnsyncedWatcher(stream, &budget, now, writer, &output)
    }
    sendCancellations(writer, &output)
    if hub.position == revision { sendProgressNotifications(now, progressPeriod, writer, &output) }
    return hub.position < revision || !hub.queue.isEmpty
  }

  // MARK: Synced watchers

  /// Sends the next few revisions to synced watchers.
  private mutating func notifySyncedWatchers(
    _ budget: inout WatchDeliveryBudget, _ now: Instant, _ writer: WatchResponseWriter,
    _ output: inout WatchOutput
  ) {
    guard hub.syncedCount > 0 || !hub.grants.isEmpty else {
      hub.position = revision
      hub.nextOrdinal = log.nextOrdinal
      return
    }
    var batch = WatchRecordBatch()
    var through = hub.position
    let start = output.buffer.count
    var scanned = 0
    var bytes = 0
    var revoked: [Int] = []
    var slots: [Int] = []
    guard var location = log.recordLocation(atOrAfter: hub.nextOrdinal) else {
      // The revision has advanced without new records, because an import skipped revisions.
      return hub.position = revision
    }
    scan: while location.segment < log.segments.count {
      let segment = log.segments[location.segment]
      while location.slot < segment.count {
        let record = segment.record(location.slot)
        // Stop only at a revision boundary.
        if record.main != through && (scanned >= 1024 || bytes >= 1 << 20) { break scan }
        through = record.main
        hub.nextOrdinal = record.ordinal + 1
        location.slot += 1
        scanned += 1
        let key = record.key
        slots.removeAll(keepingCapacity: true)
        hub.collectMatchingWatchers(key, into: &slots)
        if !slots.isEmpty {
          let position = batch.add(record)
          for slot in slots where hub.watchers[slot].accepts(record) {
            if hub.streams[hub.watchers[slot].stream]?.isCongested == true {
              hub.markUnsynced(slot, from: record.main)
            } else {
              batch.assignRecord(position, to: slot, of: &hub)
              bytes += record.bodyLength
            }
          }
        }
        if record.isTombstone { handleGrantKeyDeletion(key, &revoked) }
      }
      location = (location.segment + 1, 0)
    }
    hub.position = hub.nextOrdinal == log.nextOrdinal ? revision : through
    batch.reserveEncodedEvents()
    // Each event also has a few bytes of framing, and each response a header.
    output.buffer.reserve(bytes + 8 * batch.links.count + 64 * batch.touched.count)
    sendEvents(&batch, now, writer, &output)
    for slot in revoked where hub.watchers[slot].isOpen {
      endWatch(slot, .rejected(reason: KVError.permissionDenied.status.text))
    }
    budget.records -= scanned
    budget.bytes -= output.buffer.count - start
  }

  private mutating func sendEvents(
    _ batch: inout WatchRecordBatch, _ now: Instant, _ writer: WatchResponseWriter,
    _ output: inout WatchOutput
  ) {
    var events: [Range<Int>] = []
    for slot in batch.touched {
      let watcher = hub.watchers[slot]
      events.removeAll(keepingCapacity: true)
      var link = watcher.firstEvent
      while link >= 0 {
        let (record, next) = batch.links[link]
        events.append(batch.encodedEventRange(record, for: watcher, compacted: compacted, log: log))
        link = next
      }
      hub.watchers[slot].firstEvent = -1
      hub.watchers[slot].lastEvent = -1
      hub.watchers[slot].lastSent = now
      writer.writeEvents(watcher, events, of: batch.encoded, revision: hub.position, into: &output)
    }
  }

  /// Handles the deletion of a grant key, which allows a client to read another key. A watch that
  /// has no other grant key receives no events after this revision.
  private mutating func handleGrantKeyDeletion(_ key: Bytes, _ revoked: inout [Int]) {
    guard !hub.grants.isEmpty, let slots = hub.grants[key] else { return }
    for slot in slots {
      hub.setGrantKeys(hub.watchers[slot].grants.filter { $0 != key }, of: slot)
      guard hub.watchers[slot].grants.isEmpty else { continue }
      revoked.append(slot)
      hub.watchers[slot].nextRevision = .max
    }
  }

  private mutating func sendCancellations(
    _ writer: WatchResponseWriter, _ output: inout WatchOutput
  ) {
    for cancellation in hub.cancellations {
      switch cancellation.cause {
      case .rejected(let reason):
        writer.writeCanceled(
          cancellation.stream, cancellation.id, revision: revision, reason: reason, into: &output)
      case .compacted(let compactRevision):
        writer.writeCompacted(
          cancellation.stream, cancellation.id, compactRevision: compactRevision, into: &output)
      }
    }
    hub.cancellations.removeAll()
  }

  // MARK: Progress

  private mutating func sendProgressNotifications(
    _ now: Instant, _ period: Duration, _ writer: WatchResponseWriter, _ output: inout WatchOutput
  ) {
    var pendingStreams: [UInt64] = []
    swap(&pendingStreams, &hub.pendingProgressStreams)
    for number in pendingStreams {
      guard let stream = hub.streams[number] else { continue }
      if stream.unsynced.isEmpty, !stream.isCongested,
        stream.slots.values.allSatisfy({ hasReachedStartRevision(of: hub.watchers[$0]) })
      {
        hub.streams[number]?.isProgressRequested = false
        writer.writeProgress(number, -1, revision: revision, into: &output)
      } else {
        hub.pendingProgressStreams.append(number)
      }
    }
    guard hub.progressCount > 0 else {
      hub.nextProgressScan = nil
      return
    }
    if let next = hub.nextProgressScan, now < next { return }
    var next: Instant?
    for slot in hub.slots where hub.watchers[slot].wantsProgress {
      let watcher = hub.watchers[slot]
      if watcher.isSynced, now - watcher.lastSent >= period, hasReachedStartRevision(of: watcher),
        hub.streams[watcher.stream]?.isCongested == false
      {
        writer.writeProgress(watcher.stream, watcher.id, revision: revision, into: &output)
        hub.watchers[slot].lastSent = now
      }
      let due = max(hub.watchers[slot].lastSent + period, now + .milliseconds(100))
      next = next.map { min($0, due) } ?? due
    }
    hub.nextProgressScan = next
  }

  /// Whether the store has reached the revision just before the watcher's next one. A progress
  /// notification must not be sent earlier: the client would resume from it and receive events from
  /// before its start revision.
  private func hasReachedStartRevision(of watcher: Watcher) -> Bool {
    watcher.nextRevision - 1 <= revision || configuration.plantedBug.is(.progressBeforeStart)
  }
}
