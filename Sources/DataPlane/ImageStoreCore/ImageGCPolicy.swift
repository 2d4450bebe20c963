/// The settings of image garbage collection. The defaults are the kubelet's.
public struct ImageGCPolicy: Equatable, Sendable {
  /// The disk usage at which collection starts; 100 disables it.
  public var highPercent: Int64 = 85
  /// The disk usage at which collection stops.
  public var lowPercent: Int64 = 80
  public var idleTimeMin = Duration.seconds(120)

  public init() {}

  public func shouldStart(atUsedPercent used: Double) -> Bool {
    highPercent < 100 && used >= Double(highPercent)
  }

  public func shouldContinue(atUsedPercent used: Double) -> Bool { used > Double(lowPercent) }
}
