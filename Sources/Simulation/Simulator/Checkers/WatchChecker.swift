import Base
import EtcdAPI

/// Checks etcd's watch guarantees. Watchers receive every event of their keys (reliable), once
/// (unique), in revision order (ordered), with the events of one revision together (atomic),
/// without gaps across connections (resumable), and before any progress notification that covers it
/// (bookmarkable).
enum WatchChecker {
  /// `events` has the events of each revision. `last` is the revision that every watcher had time
  /// to reach.
  static func findViolations(_ watches: [WatchRecord], events: [Int64: [Event]], last: Int64)
    -> [String]
  {
    watches.enumerated().flatMap { number, watch in
      watch.runs.enumerated().compactMap { position, run in
        let end = position + 1 < watch.runs.count ? nil : last
        return violation(in: run, of: watch.request, events: events, last: end)
          .map { "watcher \(number), run from \(run.start): \($0)" }
      }
    }
  }

  /// Returns the first violation in the deliveries, or nil. `last` is nil if a compaction ended
  /// them. The last events may then be missing, but there must be no gaps.
  private static func violation(
    in run: WatchRecord.ContiguousDeliveries, of request: WatchCreateRequest,
    events: [Int64: [Event]], last: Int64?
  ) -> String? {
    var reached = run.start - 1
    var seen: [Event] = []
    for delivery in run.deliveries {
      if let progress = delivery.progress {
        guard progress >= reached else {
          return "progress goes back from \(reached) to \(progress)"
        }
        reached = progress
        continue
      }
      seen += delivery.events
      let revisions = delivery.events.map { $0.kv?.modRevision ?? 0 }
      guard revisions == revisions.sorted(), let first = revisions.first, let end = revisions.last
      else { return "events out of order: \(revisions)" }
      guard first > reached else {
        return "revision \(first) comes again, or in parts, behind \(reached)"
      }
      reached = end
    }
    let expectedEvents = modelEvents(from: run.start, through: last ?? reached, request, events)
    let found = seen.map(withoutPreviousValue)
    guard found != expectedEvents else { return nil }
    let mismatchIndex = zip(found, expectedEvents).prefix { $0 == $1 }.count
    let actualText = mismatchIndex < found.count ? "\(found[mismatchIndex])" : "nothing"
    let expectedText =
      mismatchIndex < expectedEvents.count ? "\(expectedEvents[mismatchIndex])" : "nothing"
    return "event \(mismatchIndex) is \(actualText), should be \(expectedText)"
  }

  private static func modelEvents(
    from start: Int64, through last: Int64, _ request: WatchCreateRequest,
    _ events: [Int64: [Event]]
  ) -> [Event] {
    guard start <= last else { return [] }
    return (start...last).flatMap { events[$0] ?? [] }.filter { event in
      event.kv.map { ModelStore.isKey($0.key, within: request.key, request.rangeEnd) } ?? false
    }.map(withoutPreviousValue)
  }

  /// Previous values are not compared, because they are sent only on request and may be compacted.
  private static func withoutPreviousValue(_ event: Event) -> Event {
    var event = event
    event.prevKv = nil
    return event
  }
}
