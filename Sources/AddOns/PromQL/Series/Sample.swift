/// One value of a series.
public struct Sample: Sendable {
  /// The time counts milliseconds since 1970.
  public var time: Int64
  public var value: Double

  /// This value says that the series has ended. It is the NaN that Prometheus uses for that.
  public static let staleMarker = Double(bitPattern: 0x7ff0_0000_0000_0002)

  public init(time: Int64, value: Double) {
    self.time = time
    self.value = value
  }

  /// Tells whether the series ends here.
  public var isStale: Bool { value.bitPattern == Self.staleMarker.bitPattern }
}
