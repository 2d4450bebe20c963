/// A summary of the head block, which holds the storage's latest samples in memory.
public struct HeadBlockSummary: Sendable {
  public let series: [Labels]
  public let chunkCount: Int
  /// The time range in milliseconds since 1970, or nil if there are no samples.
  public let times: ClosedRange<Int64>?

  public init(series: [Labels], chunkCount: Int, times: ClosedRange<Int64>?) {
    self.series = series
    self.chunkCount = chunkCount
    self.times = times
  }
}
