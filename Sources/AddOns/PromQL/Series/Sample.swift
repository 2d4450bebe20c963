/// One value of a series.
public struct Sample: Sendable {
  /// The time in milliseconds since 1970.
  public var time: Int64
  public var value: Double

  /// The value that marks a series as stale. It is the same NaN that Prometheus uses.
  public static let staleMarker = Double(bitPattern: 0x7ff0_0000_0000_0002)

  public init(time: Int64, value: Double) {
    self.time = time
    self.value = value
  }

  public var isStale: Bool { value.bitPattern == Self.staleMarker.bitPattern }
}
