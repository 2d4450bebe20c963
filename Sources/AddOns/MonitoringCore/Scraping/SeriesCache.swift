import Base
import PromQL

/// The series that a target has recently exposed, by their text in the response.
///
/// A known series is neither parsed nor relabeled again. Responses usually list series in the same
/// order, so each entry records the entry that followed it in the last scrape, and most lookups
/// need one comparison.
struct SeriesCache {
  private var entries: [Entry] = []
  private var indexByText: [Bytes: Int] = [:]
  private var lastIndex: Int?
  private var pageNumber = 0

  private struct Entry {
    let text: Bytes
    /// The series, or nil if relabeling drops it.
    var series: SeriesHandle?
    var successor: Int
    var lastPage = 0
    /// Whether a stale marker must be written when the series is no longer exposed.
    var isLive = false
  }

  var count: Int { entries.count }

  /// Starts a scrape. All entries count as missing until `entryIndex(of:in:)` finds them again.
  mutating func beginScrape() {
    pageNumber += 1
    lastIndex = nil
  }

  /// Returns the index of a series' entry, or nil if the series is dropped. The index is valid
  /// until `endScrape`.
  mutating func entryIndex(of text: Bytes, in target: borrowing ScrapeTarget)
    throws(ExpositionSyntaxError) -> Int?
  {
    var entryIndex = lastIndex.map { entries[$0].successor } ?? 0
    if entryIndex >= entries.count || entries[entryIndex].text != text {
      entryIndex =
        if let known = indexByText[text] { known } else { try addEntry(text.array, of: target) }
      if let lastIndex { entries[lastIndex].successor = entryIndex }
    }
    lastIndex = entryIndex
    entries[entryIndex].lastPage = pageNumber
    return entries[entryIndex].series == nil ? nil : entryIndex
  }

  /// Adds a series. `text` is a copy, because a slice would keep the entire response in memory.
  private mutating func addEntry(_ text: [UInt8], of target: ScrapeTarget)
    throws(ExpositionSyntaxError) -> Int
  {
    let exposed = try SeriesLabelParser.labels(in: text[...])
    let series = try target.storedLabels(for: exposed).map {
      SeriesHandle($0, namespace: target.owningNamespace(of: $0))
    }
    indexByText[Bytes(text)] = count
    entries.append(Entry(text: Bytes(text), series: series, successor: count + 1))
    return count - 1
  }

  func owningNamespace(at index: Int) -> String {
    entries[index].series?.namespace ?? SeriesCapacityQuota.cluster
  }

  /// Appends a sample. As in Prometheus, series with explicit timestamps get no stale marker.
  mutating func append(
    _ sample: Sample, at index: Int, hasOwnTime: Bool, to writer: inout SeriesWriter
  ) -> SeriesWriter.AppendResult? {
    let outcome = entries[index].series?.append(sample, to: &writer)
    entries[index].isLive = !hasOwnTime && outcome != .tooManySeries
    return outcome
  }

  /// Marks the missing series as stale. They are removed from the cache once they exceed a quarter
  /// of it.
  mutating func endScrape(at time: Int64, into writer: inout SeriesWriter) {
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
  /// Appends a sample. Unlike the writer's method, this does not copy an optional handle.
  fileprivate mutating func append(_ sample: Sample, to writer: inout SeriesWriter)
    -> SeriesWriter.AppendResult
  {
    writer.append(sample, to: &self)
  }
}
