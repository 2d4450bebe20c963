/// Bounds the memory and the time that one query may take.
public struct QueryLimits: Sendable {
  /// The maximum number of samples, of 16 bytes each, that a query's operands and results hold at
  /// one time.
  public var samplesMax = 20_000_000
  /// The work limit, which replaces a timeout because this module has no clock. One unit is one
  /// access to a sample.
  public var workMax = 4_000_000_000

  /// The maximum age of the sample that an instant selector returns.
  public static let lookbackMilliseconds: Int64 = 300_000
  /// The valid times in milliseconds: 31,000 years on either side of 1970, so that no offset
  /// overflows.
  public static let times: ClosedRange<Int64> = -1_000_000_000_000_000...1_000_000_000_000_000

  static let textBytesMax = 256 << 10
  /// Each operator, call and pair of parentheses is one level.
  static let depthMax = 200
  /// The maximum total number of instructions in the regular expressions of all selectors.
  static let patternSizeMax = 500_000

  public init() {}
}
