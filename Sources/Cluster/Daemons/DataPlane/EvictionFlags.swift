import Base
import ClusterCore
import CommandKit
import NodeAgentCore

/// The node agent's eviction flags. They have the kubelet's names and syntax.
struct EvictionFlags {
  let values: FlagValues

  /// Each percentage has an absolute cap, so that pods are not evicted from a large disk that has
  /// many gigabytes free.
  private static let hardDefault = [
    "memory.available<100Mi", "pid.available<5%:1k",
    "nodefs.available<5%:512Mi", "nodefs.inodesFree<5%:10k",
    "imagefs.available<5%:512Mi", "imagefs.inodesFree<5%:10k",
  ]

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "eviction-hard", .text, default: hardDefault.joined(separator: ","),
      help: "comma-separated thresholds at which pods are evicted immediately; an amount "
        + "such as 5%:512Mi means 5% of capacity or 512Mi, whichever is smaller; an empty "
        + "value disables hard eviction")
    flags.declare(
      "eviction-soft", .text,
      help: "comma-separated thresholds, such as memory.available<500Mi; pods are evicted "
        + "if a resource stays below its threshold for the time set in "
        + "--eviction-soft-grace-period")
    flags.declare(
      "eviction-soft-grace-period", .text,
      help: "grace period for each soft eviction threshold, such as memory.available=1m30s; "
        + "pods are evicted if the resource stays below the threshold for this long")
    flags.declare(
      "eviction-max-pod-grace-period", .integer, default: "0",
      help: "maximum termination grace period in seconds for a soft eviction; 0 is treated as "
        + "1; if negative, the pod's terminationGracePeriodSeconds is used")
    flags.declare(
      "eviction-minimum-reclaim", .text,
      help: "minimum amount to reclaim beyond an eviction threshold, such as "
        + "nodefs.available=500Mi")
    flags.declare(
      "eviction-pressure-transition-period", .duration, default: "5m",
      help: "how long a node condition such as MemoryPressure stays set after the resource "
        + "recovers")
  }

  func settings() throws(InvalidFlagError) -> EvictionSettings {
    let amounts = "100Mi, 5% or 5%:1Gi (5% of capacity, up to 1Gi)"
    var settings = EvictionSettings()
    settings.hard = try parseSignalValues(
      "eviction-hard", "<", like: amounts, EvictionThreshold.init)
    settings.soft = try parseSignalValues(
      "eviction-soft", "<", like: amounts, EvictionThreshold.init)
    settings.minimumReclaim = try parseSignalValues(
      "eviction-minimum-reclaim", "=", like: amounts, EvictionThreshold.init)
    settings.softPeriods = try parseSignalValues("eviction-soft-grace-period", "=", like: "1m30s") {
      Duration(goText: $0).flatMap { $0 < .zero ? nil : $0 }
    }
    for signal in PressureSignal.allCases
    where settings.soft[signal] != nil && settings.softPeriods[signal] == nil {
      throw InvalidFlagError(
        "--eviction-soft: the threshold for \(signal.rawValue) has no grace period; "
          + "set one, such as --eviction-soft-grace-period \(signal.rawValue)=1m30s")
    }
    let grace = values.integer("eviction-max-pod-grace-period")
    let limit = EvictionTerminationSettings.graceSecondsLimit
    settings.podGraceSecondsMax = grace < 0 ? limit : min(Int(grace), limit)
    settings.transitionPeriod = values.duration("eviction-pressure-transition-period")
    return settings
  }

  private func parseSignalValues<Value>(
    _ flag: String, _ separator: Character, like examples: String, _ read: (String) -> Value?
  ) throws(InvalidFlagError) -> [PressureSignal: Value] {
    var table: [PressureSignal: Value] = [:]
    for entry in values.text(flag).filter({ $0 != " " }).split(byte: ",") {
      let parts = entry.split(separator: separator).map(String.init)
      guard parts.count == 2, let value = read(parts[1]) else {
        throw InvalidFlagError(
          "--\(flag): invalid entry \"\(entry)\": expected SIGNAL\(separator)VALUE; "
            + "example signal: memory.available; example values: \(examples)"
        )
      }
      guard let signal = PressureSignal(rawValue: parts[0]) else {
        let known = PressureSignal.allCases.map(\.rawValue).joined(separator: ", ")
        throw InvalidFlagError(
          "--\(flag): unknown eviction signal \"\(parts[0])\": expected one of \(known)")
      }
      table[signal] = value
    }
    return table
  }
}
