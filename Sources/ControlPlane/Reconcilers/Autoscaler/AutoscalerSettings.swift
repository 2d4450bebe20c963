/// The settings of all autoscalers of a cluster, with kube-controller-manager's defaults.
public struct AutoscalerSettings: Equatable, Sendable {
  /// The interval between two evaluations of an autoscaler.
  public var syncPeriod = Duration.seconds(15)
  /// The default stabilization window for scaling down.
  public var downscaleStabilization = Duration.seconds(300)
  /// No scaling happens while usage is within this fraction of its target.
  public var tolerance = 0.1
  /// For this long after a pod starts, its CPU usage counts only if it was measured while the pod
  /// was ready.
  public var cpuInitializationPeriod = Duration.seconds(300)
  /// A pod that became unready within this time of its start is treated as never having been ready.
  public var initialReadinessDelay = Duration.seconds(30)

  public init() {}
}
