/// Bounds the memory and the time that one query may take.
public struct QueryLimits: Sendable {
  /// The operands and results of a query hold at most so many samples at once, of 16 bytes each.
  public var samplesMax = 20_000_000
  /// A pure target has no clock, so work is counted instead. One unit is a look at one sample.
  public var workMax = 4_000_000_000

  /// An instant selector finds a sample that is at most this old.
  public static let lookbackMilliseconds: Int64 = 300_000
  /// These milliseconds reach 31,000 years to either side of 1970, so that no offset overflows.
  public static let times: ClosedRange<Int64> = -1_000_000_000_000_000...1_000_000_000_000_000

  static let textBytesMax = 256 << 10
  /// Each operator, call and pair of parentheses is one level.
  static let depthMax = 200
  /// The regular expressions of all selectors have at most so many instructions together.
  static let patternSizeMax = 500_000

  public init() {}
}
