/// The retention, disk and memory limits of the series storage.
public struct SeriesStorageLimits: Sendable {
  /// A block is removed once its last sample is older than this.
  public var retention = Duration.seconds(14 * 86_400)
  /// The oldest blocks are removed while all files together have more bytes than this.
  public var bytesMax = 16 << 30
  public var seriesMax = 500_000

  /// The label bytes that a head allows per series. The total limit is this number times
  /// `seriesMax`.
  static let labelBytesPerSeries = 1024
  /// The interval between log writes. A crash loses at most the samples of one interval.
  static let logInterval = Duration.seconds(2)
  static let retryDelay = Duration.seconds(10)
  /// The maximum number of heads that wait in memory while the disk fails. Beyond it, the oldest is
  /// dropped.
  static let waitingHeadsMax = 3
  /// The age at which a full head block is closed, which frees the capacity of inactive series.
  static let fullHeadAgeMax = Duration.seconds(300)

  public init() {}

  /// The age at which a head block is closed and written to disk. Blocks are removed as a unit, so
  /// each must be a small part of the retention period.
  var headAgeMax: Duration { min(.seconds(7200), retention / 10) }
  /// The log size at which a head block is closed, which bounds memory use and startup time.
  var logBytesMax: Int { min(32 << 20, bytesMax / 10) }
}
