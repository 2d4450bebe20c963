import Base

/// Unsynced watchers catch up by reading the log in batches, round-robin by stream.
///
/// Thousands of nodes can fall behind together, each watching only a few records. A separate scan
/// for each watcher could not keep up with new writes. So if a batch finds few events, its revision
/// range is scanned once for all other watchers that need it and also have few events in it.
extension KeySpace {
  /// The maximum size of the events in one catch-up response.
  private static var catchUpBytesMax: Int { 256 << 10 }
  private static var catchUpRecordsMax: Int { 4096 }
  /// The minimum batch size for sharing a scan. Scanning a shorter range is faster than finding
  /// watchers to share it.
  private static var sharedScanRecordsMin: Int { 256 }
  /// A watcher with this many events in a shared scan gets its own batch instead.
  private static var sharedScanEventsMax: Int { 64 }

  /// Serves one batch for a stream's oldest unsynced watcher.
  mutating func serveOldestUnsyncedWatcher(
    _ stream: UInt64, _ budget: inout WatchDeliveryBudget, _ now: Instant,
    _ writer: WatchResponseWriter, _ output: inout WatchOutput
  ) {
    hub.streams[stream]?.isQueued = false
    guard hub.streams[stream]?.isCongested == false,
      let slot = hub.streams[stream]?.unsynced.popFirst()
    else { return }
    defer { hub.enqueueUnsyncedStream(stream) }
    let watcher = hub.watchers[slot]
    if watcher.nextRevision < compacted { return endWatch(slot, .compacted(compacted)) }
    var batch = WatchRecordBatch()
    var events: [Range<Int>] = []
    var scanned = 0
    let start = output.buffer.count
    let end = readUnsyncedEvents(watcher, &batch, &events, &scanned)
    guard damagedSegment == nil else { return }
    hub.watchers[slot].nextRevision = end + 1
    if configuration.plantedBug.is(.lateWatcherSkips) { hub.watchers[slot].nextRevision += 1 }
    if !events.isEmpty {
      writer.writeEvents(watcher, events, of: batch.encoded, revision: end, into: &output)
      hub.watchers[slot].lastSent = now
    }
    budget.records -= max(1, scanned)
    budget.bytes -= output.buffer.count - start
    if scanned >= Self.sharedScanRecordsMin, events.count < Self.sharedScanEventsMax {
      catchUpOtherUnsyncedWatchers(
        through: watcher.nextRevision...end, &budget, now, writer, &output, startingWith: stream)
    }
    if end == hub.position {
      hub.markSynced(slot)
    } else {
      hub.streams[stream]?.unsynced.append(slot)
    }
  }

  /// Reads an unsynced watcher's next events from the log. Returns the last revision read.
  private func readUnsyncedEvents(
    _ watcher: Watcher, _ batch: inout WatchRecordBatch, _ events: inout [Range<Int>],
    _ scanned: inout Int
  ) -> Int64 {
    var through = watcher.nextRevision - 1
    let first = log.ordinal(atOrAfterRevision: watcher.nextRevision)
    guard var location = log.recordLocation(atOrAfter: first) else { return hub.position }
    while location.segment < log.segments.count {
      let segment = log.segments[location.segment]
      while location.slot < segment.count {
        let record = segment.record(location.slot)
        if record.main > hub.position { return hub.position }
        let isFull =
          scanned >= Self.catchUpRecordsMax || batch.encoded.count >= Self.catchUpBytesMax
        if record.main != through && isFull { return through }
        through = record.main
        location.slot += 1
        scanned += 1
        guard watcher.accepts(record), watcher.range.contains(record.key) else { continue }
        let position = batch.add(record)
        events.append(
          batch.encodedEventRange(position, for: watcher, compacted: compacted, log: log))
      }
      location = (location.segment + 1, 0)
    }
    return hub.position
  }

  /// Scans `revisions` once for all unsynced watchers whose next revision is in that range, and
  /// advances them to its end as far as the budget allows.
  private mutating func catchUpOtherUnsyncedWatchers(
    through revisions: ClosedRange<Int64>, _ budget: inout WatchDeliveryBudget, _ now: Instant,
    _ writer: WatchResponseWriter, _ output: inout WatchOutput, startingWith stream: UInt64
  ) {
    let streams = [stream] + (0..<hub.queue.count).map { hub.queue[$0] }
    let participants = streams.flatMap { hub.unsyncedWatchers(of: $0, nextRevisionIn: revisions) }
    guard !participants.isEmpty else { return }
    var batch = WatchRecordBatch()
    let matchedRecords = readMatchingRecords(revisions, for: participants, into: &batch)
    budget.records -= participants.count
    var caughtUp: [Int] = []
    for (slot, records) in zip(participants, matchedRecords)
    where records.count < Self.sharedScanEventsMax {
      let watcher = hub.watchers[slot]
      if !records.isEmpty {
        guard budget.bytes > 0, let events = encodeEvents(records, for: watcher, &batch, &budget)
        else { continue }
        writer.writeEvents(
          watcher, events, of: batch.encoded, revision: revisions.upperBound, into: &output)
        hub.watchers[slot].lastSent = now
      }
      hub.watchers[slot].nextRevision = revisions.upperBound + 1
      if revisions.upperBound == hub.position { caughtUp.append(slot) }
    }
    hub.markSynced(unsynced: caughtUp)
  }

  /// Returns, for each watcher, the positions of its records in the batch, up to
  /// `sharedScanEventsMax`.
  private func readMatchingRecords(
    _ revisions: ClosedRange<Int64>, for participants: [Int], into batch: inout WatchRecordBatch
  ) -> [[Int]] {
    var ranges = IntervalTree<Int>()
    func keyBounds(of participant: Int) -> (start: Bytes, end: Bytes?) {
      let range = hub.watchers[participants[participant]].range
      return (range.start, range.exclusiveEnd)
    }
    for participant in participants.indices {
      let (start, end) = keyBounds(of: participant)
      ranges.insert(start, end, participant)
    }
    var matchedRecords = [[Int]](repeating: [], count: participants.count)
    var matches: [Int] = []
    let first = log.ordinal(atOrAfterRevision: revisions.lowerBound)
    guard var location = log.recordLocation(atOrAfter: first) else { return matchedRecords }
    while location.segment < log.segments.count {
      let segment = log.segments[location.segment]
      for slot in location.slot..<segment.count {
        let record = segment.record(slot)
        if record.main > revisions.upperBound { return matchedRecords }
        matches.removeAll(keepingCapacity: true)
        ranges.collectPayloads(containing: record.key, into: &matches)
        guard !matches.isEmpty else { continue }
        let position = batch.add(record)
        for participant in matches where hub.watchers[participants[participant]].accepts(record) {
          matchedRecords[participant].append(position)
          guard matchedRecords[participant].count == Self.sharedScanEventsMax else { continue }
          let (start, end) = keyBounds(of: participant)
          _ = ranges.remove(start, end, participant)
        }
      }
      location = (location.segment + 1, 0)
    }
    return matchedRecords
  }

  /// Returns a watcher's encoded events, or nil if they are too large for one response.
  private func encodeEvents(
    _ records: [Int], for watcher: Watcher, _ batch: inout WatchRecordBatch,
    _ budget: inout WatchDeliveryBudget
  ) -> [Range<Int>]? {
    var events: [Range<Int>] = []
    var bytes = 0
    for position in records {
      let event = batch.encodedEventRange(position, for: watcher, compacted: compacted, log: log)
      events.append(event)
      bytes += event.count
      budget.bytes -= event.count
      if bytes > Self.catchUpBytesMax { return nil }
    }
    return events
  }
}
