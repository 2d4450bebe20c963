import Base
import JSON
import NodeAgentCore

/// A reason of the node's own to end a script's pod before its user does.
enum NodeDisruption: CaseIterable {
  case hardPressure
  case softPressure
  case shutdown

  static var settings: EvictionSettings {
    var settings = EvictionSettings()
    settings.hard[.memory] = Threshold("10%")
    settings.soft[.memory] = Threshold("20%")
    settings.softPeriods[.memory] = .milliseconds(500)
    settings.podGraceSecondsMax = 10
    return settings
  }

  /// The host tells this again and again, as a real one does.
  var event: HollowNode.Event {
    if self == .shutdown {
      return .shutdown(NodeShutdown(id: "1", boot: "", graceSeconds: 20, criticalGraceSeconds: 10))
    }
    let available = AvailableResource(available: self == .hardPressure ? 5 : 15, capacity: 100)
    return .resourcesMeasured(
      [.memory: available], podUsage: [PodScript.uid: PodResourceUsage(total: 50)])
  }

  /// The reasons that the pod's status may give: it was ended, or it was never taken.
  var reasons: [JSONValue] { self == .shutdown ? ["Terminated", "NodeShutdown"] : ["Evicted"] }
}
