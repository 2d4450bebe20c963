/// The bounds of a storage in time, on disk and in memory.
public struct SeriesStorageLimits: Sendable {
  /// A block is removed once its last sample is older than this.
  public var retention = Duration.seconds(14 * 86_400)
  /// The oldest blocks are removed while all files together have more bytes than this.
  public var bytesMax = 16 << 30
  /// One head takes this many series.
  public var seriesMax = 500_000

  /// A head has room for this many bytes of labels for each series that it may take.
  static let labelBytesPerSeries = 1024
  /// The log is written this often, so a kill loses the samples of this time at most.
  static let logInterval = Duration.seconds(2)
  /// A disk that has failed is tried again after this time.
  static let retryDelay = Duration.seconds(10)
  /// This many heads wait in memory for a disk that fails. Then the oldest is given up.
  static let waitingHeadsMax = 3
  /// A head without room for more series ends at this age, which sheds the series that have ended.
  static let fullHeadAgeMax = Duration.seconds(300)

  public init() {}

  /// A head ends at this age. Blocks are removed whole, so each is a small part of what is kept.
  var headAgeMax: Duration { min(.seconds(7200), retention / 10) }
  /// A head also ends at this size of its log, which bounds the memory and the time of a start.
  var logBytesMax: Int { min(32 << 20, bytesMax / 10) }
}
