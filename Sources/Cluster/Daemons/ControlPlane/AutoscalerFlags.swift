public import Base
public import ClusterCore
import CommandKit
import Reconcilers

/// The `--horizontal-pod-autoscaler-*` flags, named as in kube-controller-manager. `keelson up`
/// also accepts them and passes them on.
public enum AutoscalerFlags {
  private static let prefix = "horizontal-pod-autoscaler-"
  private static let tolerance = prefix + "tolerance"

  private static var durations:
    [(name: String, field: WritableKeyPath<AutoscalerSettings, Duration>, help: String)]
  {
    [
      ("sync-period", \.syncPeriod, "how often each HorizontalPodAutoscaler is evaluated"),
      (
        "downscale-stabilization", \.downscaleStabilization,
        "how long usage must stay low before scaling down, unless the autoscaler overrides it"
      ),
      (
        "cpu-initialization-period", \.cpuInitializationPeriod,
        "time after a pod starts during which autoscalers ignore its CPU usage unless "
          + "the pod is ready"
      ),
      (
        "initial-readiness-delay", \.initialReadinessDelay,
        "time after a pod starts during which readiness changes count as startup; "
          + "autoscalers ignore the CPU usage of a pod that has been unready since then"
      ),
    ]
  }

  public static func declare(in flags: inout FlagSet) {
    let defaults = AutoscalerSettings()
    for (name, field, help) in durations {
      let seconds = defaults[keyPath: field].milliseconds / 1000
      flags.declare(prefix + name, .duration, default: "\(seconds)s", help: help)
    }
    flags.declare(
      tolerance, .text, default: "\(defaults.tolerance)",
      help: "fraction (0 to 1) by which a metric can differ from its target without causing "
        + "scaling")
  }

  static func settings(_ values: FlagValues) throws(InvalidFlagError) -> AutoscalerSettings {
    var settings = AutoscalerSettings()
    for (name, field, _) in durations {
      let secondsMin = field == \.syncPeriod ? 1 : 0
      let duration = values.duration(prefix + name)
      guard duration >= .seconds(secondsMin), duration <= .seconds(86_400) else {
        throw InvalidFlagError("--\(prefix)\(name): must be between \(secondsMin)s and 24h")
      }
      settings[keyPath: field] = duration
    }
    guard let fraction = Double(values.text(tolerance)), (0...1).contains(fraction) else {
      throw InvalidFlagError("--\(tolerance): expected a number from 0 to 1, such as 0.1")
    }
    settings.tolerance = fraction
    return settings
  }

  /// Validates the flags, and returns the values of those that are set, by name.
  public static func explicitValues(_ values: FlagValues) throws(InvalidFlagError) -> [String:
    String]
  {
    let settings = try settings(values)
    var texts = [tolerance: "\(settings.tolerance)"]
    for (name, field, _) in durations {
      texts[prefix + name] = "\(settings[keyPath: field].milliseconds)ms"
    }
    return texts.filter { values.isGiven($0.key) }
  }
}
