/// The settings of all autoscalers of a cluster, with kube-controller-manager's defaults.
public struct AutoscalerSettings: Equatable, Sendable {
  /// Each autoscaler decides this often.
  public var syncPeriod = Duration.seconds(15)
  /// The stabilization window for scaling down, of autoscalers that name none.
  public var downscaleStabilization = Duration.seconds(300)
  /// Usage that is within this share of its target changes nothing.
  public var tolerance = 0.1
  /// For this long after a pod's start, processor time counts only if it was used while ready.
  public var cpuInitializationPeriod = Duration.seconds(300)
  /// A pod that is unready since this soon after its start is taken to have never been ready.
  public var initialReadinessDelay = Duration.seconds(30)

  public init() {}
}
