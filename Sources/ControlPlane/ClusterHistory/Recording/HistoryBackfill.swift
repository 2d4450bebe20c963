import APIServerCore
import Base
import JSON
import Objects

/// The attempts to fill gaps from other API servers. Each gap is requested from each peer in turn.
struct HistoryBackfill {
  fileprivate struct Attempt {
    let gap: HistoryGap
    let peer: Int
    /// The peer's own gaps in that range, once its first page has arrived.
    var remaining: [HistoryGap]?
  }

  fileprivate var queue: [Attempt] = []
  fileprivate var current: Attempt?
  fileprivate var due: Instant?
  /// The delay before the next round. It grows, because a gap that all servers share can never be
  /// filled.
  fileprivate var delay = Duration.seconds(5)

  mutating func restart() { (queue, due, delay) = ([], nil, .seconds(5)) }
}

/// A response to another API server: a JSON header after its length, and then records.
struct BackfillPage {
  let keyName: String
  let gaps: [HistoryGap]
  /// The page contains the requested records up to this revision.
  let through: Int64
  let records: Bytes

  var encoded: Bytes {
    let header: JSONValue = [
      "key": .string(keyName), "gaps": .array(gaps.map(\.json)), "through": .number(through),
    ]
    var buffer = ByteBuffer()
    buffer.write(prefixed: Bytes(header.text()))
    buffer.write(records)
    return buffer.take()
  }

  static func decode(_ bytes: Bytes) -> BackfillPage? {
    var reader = ByteReader(bytes)
    guard let header = try? JSONValue(parsing: reader.readLengthPrefixed()),
      let key = header["key"]?.string, let gaps = HistoryGap.decodeList(header["gaps"]),
      let through = header["through"]?.int64
    else { return nil }
    return BackfillPage(
      keyName: key, gaps: gaps, through: through, records: bytes.dropFirst(reader.offset))
  }

  /// Returns the gaps that remain after copying `gap` from the peer, or nil if the peer cannot
  /// help. Records describe differences, so the peer must know the state at both ends of `gap`.
  fileprivate func gaps(replacing gap: HistoryGap) -> [HistoryGap]? {
    let inside = gaps.filter { $0.after < gap.through && $0.through > gap.after }
    let isUseful = inside.allSatisfy {
      $0.after >= gap.after && $0.through <= gap.through
        && ($0.after, $0.through) != (gap.after, gap.through)
    }
    return isUseful ? inside : nil
  }
}

extension HistoryLog {
  /// Returns about `bytes` of the records in a range. A revision is never split.
  func backfillPage(after: Int64, through end: Int64, bytes: Int) throws(HistoryError)
    -> BackfillPage
  {
    var (buffer, through) = (ByteBuffer(), min(end, manifest.revision))
    for entry in index.entries(after: after, through: end) {
      guard entry.revision <= through else { break }
      try readRecord(entry).encode(into: &buffer)
      if buffer.count >= bytes { through = entry.revision }
    }
    return BackfillPage(
      keyName: manifest.keyName, gaps: manifest.gaps, through: through, records: buffer.take())
  }
}

extension HistoryRecorder {
  mutating func startBackfill() {
    guard backfill.current == nil, let gaps = log?.manifest.gaps else { return }
    backfill.queue.removeAll { !gaps.contains(where: $0.gap.hasRange) }
    if backfill.queue.isEmpty, backfill.due ?? now.instant <= now.instant {
      backfill.queue = gaps.filter { $0.cause == .missed }.flatMap { gap in
        (0..<settings.peerCount).map { HistoryBackfill.Attempt(gap: gap, peer: $0) }
      }
      backfill.due = now.instant + backfill.delay
      backfill.delay = min(backfill.delay * 2, .seconds(600))
    }
    if let attempt = backfill.queue.popLast() { fetchPage(attempt, after: attempt.gap.after) }
  }

  /// Appends a page from a peer. Recording pauses until the last page, because committing a partly
  /// filled gap would make the state after the gap wrong.
  mutating func handleFetchedPage(_ response: Bytes?) throws(HistoryError) {
    guard var attempt = backfill.current.take() else { return }
    switch (phase, attempt.remaining) {
    case (.following, nil), (.copying, .some): break
    case (_, _): return
    }
    guard let page = response.flatMap(BackfillPage.decode), page.keyName == log?.manifest.keyName,
      let position = log?.manifest.gaps.firstIndex(where: attempt.gap.hasRange),
      let remaining = page.gaps(replacing: attempt.gap),
      attempt.remaining ?? remaining == remaining,
      page.through == attempt.gap.through || !page.records.isEmpty
    else {
      if attempt.remaining != nil { closeLog() }
      return
    }
    stopWatch()
    (phase, attempt.remaining) = (.copying, remaining)
    var reader = ByteReader(page.records)
    while !reader.isAtEnd {
      guard let record = HistoryRecord.read(from: &reader) else { return closeLog() }
      try log?.append(record)
    }
    guard page.through >= attempt.gap.through else {
      return fetchPage(attempt, after: page.through)
    }
    log?.manifest.gaps.replaceSubrange(position...position, with: remaining)
    log?.index.sort()
    try log?.compact()
    shared.reapplyPurges()
    let fields = [["after", "\(attempt.gap.after)"], ["through", "\(attempt.gap.through)"]]
    effects.append(.log(LogMessage(text: "copied history from another API server", fields: fields)))
    startWatch()
  }

  private mutating func fetchPage(_ attempt: HistoryBackfill.Attempt, after revision: Int64) {
    backfill.current = attempt
    let target = "\(HistoryRequest.root)/records?after=\(revision)&through=\(attempt.gap.through)"
    effects.append(.fetch(peer: attempt.peer, target: target))
  }
}

extension HistoryGap {
  fileprivate func hasRange(of other: HistoryGap) -> Bool {
    (cause, after, through) == (other.cause, other.after, other.through)
  }
}
