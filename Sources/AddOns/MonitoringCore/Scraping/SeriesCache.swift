import Base
import PromQL

/// The series that a target has exposed lately, by their text in its page.
///
/// A known series is neither parsed nor relabeled again. Pages keep their order, so it is mostly
/// found by one comparison with the entry that followed the last time.
struct SeriesCache {
  private var entries: [Entry] = []
  private var indexByText: [Bytes: Int] = [:]
  private var lastIndex: Int?
  private var pageNumber = 0

  private struct Entry {
    let text: Bytes
    /// This is nil if relabeling drops the series.
    var series: SeriesHandle?
    var successor: Int
    var lastPage = 0
    /// A stale marker is owed when the series is no longer exposed.
    var isLive = false
  }

  var count: Int { entries.count }

  /// All entries count as missing until `place(of:)` finds them again.
  mutating func beginPage() {
    pageNumber += 1
    lastIndex = nil
  }

  /// Returns the entry of a series, or nil if it is dropped. A place holds until `endPage`.
  mutating func entryIndex(of text: Bytes, in target: borrowing ScrapeTarget) throws(SyntaxProblem)
    -> Int?
  {
    var entryIndex = lastIndex.map { entries[$0].successor } ?? 0
    if entryIndex >= entries.count || entries[entryIndex].text != text {
      entryIndex =
        if let known = indexByText[text] { known } else { try add(text.array, of: target) }
      if let lastIndex { entries[lastIndex].successor = entryIndex }
    }
    lastIndex = entryIndex
    entries[entryIndex].lastPage = pageNumber
    return entries[entryIndex].series == nil ? nil : entryIndex
  }

  /// The text is a copy, since a slice would keep its whole page in memory.
  private mutating func add(_ text: [UInt8], of target: ScrapeTarget) throws(SyntaxProblem) -> Int {
    let exposed = try SeriesText.labels(in: text[...])
    let series = try target.storedLabels(for: exposed).map {
      SeriesHandle($0, namespace: target.owner(of: $0))
    }
    indexByText[Bytes(text)] = count
    entries.append(Entry(text: Bytes(text), series: series, successor: count + 1))
    return count - 1
  }

  func owner(at index: Int) -> String { entries[index].series?.namespace ?? SeriesShares.cluster }

  /// As in Prometheus, a series whose samples bring their own time gets no stale marker.
  mutating func append(
    _ sample: Sample, at index: Int, hasOwnTime: Bool, to writer: inout SeriesWriter
  ) -> SeriesWriter.Outcome? {
    let outcome = entries[index].series?.append(sample, to: &writer)
    entries[index].isLive = !hasOwnTime && outcome != .tooManySeries
    return outcome
  }

  /// Marks the missing series as stale. They are forgotten once they are a quarter of all.
  mutating func endPage(at time: Int64, into writer: inout SeriesWriter) {
    var missingCount = 0
    for index in entries.indices where entries[index].lastPage != pageNumber {
      missingCount += 1
      guard entries[index].isLive else { continue }
      entries[index].isLive = false
      _ = entries[index].series?.append(Sample(time: time, value: Sample.staleMarker), to: &writer)
    }
    guard missingCount > count / 4 else { return }
    entries = entries.filter { $0.lastPage == pageNumber }
    indexByText = Dictionary(uniqueKeysWithValues: zip(entries.map(\.text), entries.indices))
  }
}

extension SeriesHandle {
  /// Appends through an optional handle without copying it.
  fileprivate mutating func append(_ sample: Sample, to writer: inout SeriesWriter)
    -> SeriesWriter.Outcome
  {
    writer.append(sample, to: &self)
  }
}
