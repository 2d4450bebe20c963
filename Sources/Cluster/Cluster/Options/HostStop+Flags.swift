import Base
import ClusterCore

extension FlagSet {
  mutating func declareGracePeriodForPods(noHooksWith condition: String = "0s") {
    declare(
      "grace-period", .duration, default: HostStop.gracePeriodDefault,
      help: "maximum termination grace period for pods; with \(condition), they get no preStop "
        + "hook and at most 10s")
  }
}

extension HostStop {
  /// Stops the pods within `--grace-period`.
  func pods(_ values: FlagValues) throws -> HostStep {
    guard values.duration("grace-period") >= .zero else {
      throw CommandError("--grace-period is negative", advice: "use a duration such as 30s")
    }
    return pods(
      gracePeriod: values.duration("grace-period"), responseTimeout: ClusterStatus.timeout * 4)
  }
}
