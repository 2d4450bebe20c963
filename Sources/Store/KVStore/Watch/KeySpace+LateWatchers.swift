import Base

/// Watchers that have fallen behind read the log in turns, stream by stream.
///
/// Thousands of nodes fall behind together, and each wants a few of all records. If each read the
/// log alone, they would take longer than it takes to write it. So a turn that finds little takes
/// along the other *riders*: those that stand within its stretch and find little there too.
extension KeySpace {
  /// Events of one response of a watcher that catches up.
  private static var lateBytesMax: Int { 256 << 10 }
  /// Records that one turn of a watcher that catches up reads.
  private static var lateRecordsMax: Int { 4096 }
  /// A shorter stretch is read sooner than riders are found for it.
  private static var sharedRecordsMin: Int { 256 }
  /// A watcher with so many events in a stretch is worth a turn of its own.
  private static var riderEventsMax: Int { 64 }

  /// One turn of a stream's oldest late watcher.
  mutating func serveLate(
    _ stream: UInt64, _ budget: inout PumpBudget, _ now: Instant, _ writer: WatchResponseWriter,
    _ output: inout WatchOutput
  ) {
    hub.streams[stream]?.isQueued = false
    guard hub.streams[stream]?.isCongested == false,
      let slot = hub.streams[stream]?.late.popFirst()
    else { return }
    defer { hub.enqueueStream(stream) }
    let watcher = hub.watchers[slot]
    if watcher.next < compacted { return endWatch(slot, .compacted(compacted)) }
    var pass = WatchPass()
    var events: [Range<Int>] = []
    var seen = 0
    let start = output.buffer.count
    let end = readLate(watcher, &pass, &events, &seen)
    guard damagedSegment == nil else { return }
    hub.watchers[slot].next = end + 1
    if configuration.plantedBug.is(.lateWatcherSkips) { hub.watchers[slot].next += 1 }
    if !events.isEmpty {
      writer.events(watcher, events, of: pass.encoded, revision: end, into: &output)
      hub.watchers[slot].lastSent = now
    }
    budget.records -= max(1, seen)
    budget.bytes -= output.buffer.count - start
    if seen >= Self.sharedRecordsMin, events.count < Self.riderEventsMax {
      takeAlong(through: watcher.next...end, &budget, now, writer, &output, beside: stream)
    }
    if end == hub.position { hub.sync(slot) } else { hub.streams[stream]?.late.append(slot) }
  }

  /// Reads a late watcher's next events from the log; gives the revision through which it did.
  private func readLate(
    _ watcher: Watcher, _ pass: inout WatchPass, _ events: inout [Range<Int>], _ seen: inout Int
  ) -> Int64 {
    var through = watcher.next - 1
    let first = log.ordinal(atOrAfterRevision: watcher.next)
    guard var place = log.place(atOrAfter: first) else { return hub.position }
    while place.segment < log.segments.count {
      let segment = log.segments[place.segment]
      while place.slot < segment.count {
        let record = segment.record(place.slot)
        if record.main > hub.position { return hub.position }
        let isFull = seen >= Self.lateRecordsMax || pass.encoded.count >= Self.lateBytesMax
        if record.main != through && isFull { return through }
        through = record.main
        place.slot += 1
        seen += 1
        guard watcher.wants(record), watcher.range.contains(record.key) else { continue }
        let position = pass.add(record)
        events.append(
          pass.event(
            position, for: watcher, compacted: compacted, log: log))
      }
      place = (place.segment + 1, 0)
    }
    return hub.position
  }

  /// Brings the riders of a stretch of revisions to its end, as far as the budget goes.
  private mutating func takeAlong(
    through stretch: ClosedRange<Int64>, _ budget: inout PumpBudget, _ now: Instant,
    _ writer: WatchResponseWriter, _ output: inout WatchOutput, beside stream: UInt64
  ) {
    let streams = [stream] + (0..<hub.queue.count).map { hub.queue[$0] }
    let riders = streams.flatMap { hub.lateWatchers(of: $0, standingIn: stretch) }
    guard !riders.isEmpty else { return }
    var pass = WatchPass()
    let wanted = read(stretch, for: riders, into: &pass)
    budget.records -= riders.count
    var arrived: [Int] = []
    for (slot, records) in zip(riders, wanted) where records.count < Self.riderEventsMax {
      let watcher = hub.watchers[slot]
      if !records.isEmpty {
        guard budget.bytes > 0, let events = encode(records, for: watcher, &pass, &budget) else {
          continue
        }
        writer.events(
          watcher, events, of: pass.encoded, revision: stretch.upperBound, into: &output)
        hub.watchers[slot].lastSent = now
      }
      hub.watchers[slot].next = stretch.upperBound + 1
      if stretch.upperBound == hub.position { arrived.append(slot) }
    }
    hub.sync(late: arrived)
  }

  /// Returns for each rider the places of its records in the pass, `riderEventsMax` at most.
  private func read(
    _ stretch: ClosedRange<Int64>, for riders: [Int], into pass: inout WatchPass
  ) -> [[Int]] {
    var ranges = IntervalTree<Int>()
    func bounds(of rider: Int) -> (start: Bytes, end: Bytes?) {
      let range = hub.watchers[riders[rider]].range
      return (range.start, range.isSingle ? Bytes(joining: [range.start, Bytes([0])]) : range.end)
    }
    for rider in riders.indices {
      let (start, end) = bounds(of: rider)
      ranges.insert(start, end, rider)
    }
    var wanted = [[Int]](repeating: [], count: riders.count)
    var matches: [Int] = []
    let first = log.ordinal(atOrAfterRevision: stretch.lowerBound)
    guard var place = log.place(atOrAfter: first) else { return wanted }
    while place.segment < log.segments.count {
      let segment = log.segments[place.segment]
      for slot in place.slot..<segment.count {
        let record = segment.record(slot)
        if record.main > stretch.upperBound { return wanted }
        matches.removeAll(keepingCapacity: true)
        ranges.collect(containing: record.key, into: &matches)
        guard !matches.isEmpty else { continue }
        let position = pass.add(record)
        for rider in matches where hub.watchers[riders[rider]].wants(record) {
          wanted[rider].append(position)
          guard wanted[rider].count == Self.riderEventsMax else { continue }
          let (start, end) = bounds(of: rider)
          _ = ranges.remove(start, end, rider)
        }
      }
      place = (place.segment + 1, 0)
    }
    return wanted
  }

  /// Returns a rider's events, or nil where they are too long for one response.
  private func encode(
    _ records: [Int], for watcher: Watcher, _ pass: inout WatchPass, _ budget: inout PumpBudget
  ) -> [Range<Int>]? {
    var events: [Range<Int>] = []
    var bytes = 0
    for position in records {
      let event = pass.event(
        position, for: watcher, compacted: compacted, log: log)
      events.append(event)
      bytes += event.count
      budget.bytes -= event.count
      if bytes > Self.lateBytesMax { return nil }
    }
    return events
  }
}
