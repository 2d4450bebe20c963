public import Base
public import PromQL

/// A snapshot of the stored samples. It holds no lock that an append needs.
///
/// A query skips the parts of blocks that it cannot read, and `failures` then lists them.
public struct StorageSnapshot: SeriesSource, Sendable {
  private let blocks: [SeriesBlock]
  private let heads: [HeadBlock]
  private let reader: BlockReader

  /// Returns the bytes in a range of a file. It may block.
  public typealias Read = @Sendable (FilePath, Range<Int>) throws(DiskError) -> Bytes

  /// The location of some chunks of a series. Blocks and heads are identified by their index in the
  /// snapshot.
  private enum ChunkLocation {
    case block(Int, bytes: Range<Int>)
    case head(Int, row: Int)
  }

  init(blocks: [SeriesBlock], heads: [HeadBlock], read: @escaping Read) {
    self.blocks = blocks
    self.heads = heads
    reader = BlockReader(read: read)
  }

  /// The errors that made queries skip samples so far, one for each block.
  public var failures: [StorageError] {
    reader.failures.withLock { $0 }.valuesByKey
  }

  public func headBlockSummary() -> HeadBlockSummary {
    let head = heads[heads.count - 1]
    let rows = (0..<head.count).map { head[$0] }
    return HeadBlockSummary(
      series: rows.map(\.labels), chunkCount: rows.reduce(0) { $0 + $1.chunkCount },
      times: head.times)
  }

  public func forEachSeries(
    matching matchers: [LabelMatcher], in times: ClosedRange<Int64>,
    _ visit: (Labels, [Sample]) throws -> Void
  ) throws {
    var parts: [Labels: [ChunkLocation]] = [:]
    forEachChunkLocation(matching: matchers, in: times) { parts[$0, default: []].append($1) }
    // Sort the series, because a sum of doubles depends on their order, and the same query must
    // always get the same result.
    for (labels, parts) in parts.sorted(by: { $0.key < $1.key }) {
      var samples: [Sample] = []
      for part in parts { try read(part, in: times, into: &samples) }
      if !samples.isEmpty { try visit(labels, Self.sortedAndDeduplicated(samples)) }
    }
  }

  public func labels(matching matchers: [LabelMatcher], in times: ClosedRange<Int64>) -> [Labels] {
    var found: Set<Labels> = []
    forEachChunkLocation(matching: matchers, in: times) { labels, _ in found.insert(labels) }
    return found.sorted()
  }

  private func forEachChunkLocation(
    matching matchers: [LabelMatcher], in times: ClosedRange<Int64>,
    _ visit: (Labels, ChunkLocation) -> Void
  ) {
    var search = BlockSearch(matchers, reader: reader)
    for (index, block) in blocks.enumerated() where block.times.overlaps(times) {
      for (labels, bytes) in search.series(in: block) { visit(labels, .block(index, bytes: bytes)) }
    }
    for (index, head) in heads.enumerated() where head.times?.overlaps(times) == true {
      for row in head.index.rows(matching: matchers) {
        visit(head[row].labels, .head(index, row: row))
      }
    }
  }

  private func read(
    _ part: ChunkLocation, in times: ClosedRange<Int64>, into samples: inout [Sample]
  ) throws(FormatError) {
    switch part {
    case .head(let index, let row):
      try Chunk.read(heads[index][row].chunks, in: times, into: &samples)
    case .block(let index, let range):
      reader.decode(range, of: blocks[index]) { bytes throws(FormatError) in
        try Chunk.read(try FieldReader(checking: bytes).rest, in: times, into: &samples)
      }
    }
  }

  /// Sorts samples by time, and keeps the first sample for each time. A head does not know the
  /// times of earlier heads, so parts overlap if the clock was set back or a target repeats a
  /// timestamp.
  private static func sortedAndDeduplicated(_ samples: [Sample]) -> [Sample] {
    if zip(samples, samples.dropFirst()).allSatisfy({ $0.time < $1.time }) { return samples }
    var ordered: [Sample] = []
    for sample in samples.sorted(by: { $0.time < $1.time }) where sample.time != ordered.last?.time
    {
      ordered.append(sample)
    }
    return ordered
  }
}
