import Base
import NodeAgentCore

/// A node condition that terminates the simulated pod before the user deletes it.
enum NodeDisruption: CaseIterable {
  case hardPressure
  case softPressure
  case shutdown

  static var settings: EvictionSettings {
    var settings = EvictionSettings()
    settings.hard[.memory] = EvictionThreshold("10%")
    settings.soft[.memory] = EvictionThreshold("20%")
    settings.softPeriods[.memory] = .milliseconds(500)
    settings.podGraceSecondsMax = 10
    return settings
  }

  /// The event that reports the condition. It is sent repeatedly, as on a real host.
  var event: HollowNode.Event {
    if self == .shutdown {
      return .shutdown(
        NodeShutdownRequest(id: "1", boot: "", graceSeconds: 20, criticalGraceSeconds: 10))
    }
    let available = AvailableResource(available: self == .hardPressure ? 5 : 15, capacity: 100)
    return .resourcesMeasured(
      [.memory: available], podUsage: [PodScript.uid: PodResourceUsage(total: 50)])
  }

  /// The allowed values of `status.reason` for a pod that was terminated or never admitted.
  var reasons: [String] { self == .shutdown ? ["Terminated", "NodeShutdown"] : ["Evicted"] }
}
