import Base
import JSON
import Objects

/// Reports the node: the host tells what it is, and the agent adds how it is.
extension AgentCore {
  mutating func describe(_ report: NodeReport, _ turn: inout Turn) {
    let transitions = node?.transitions ?? [:]
    if report.runtimeHandlers != node?.runtimeHandlers {
      // Some pods may be waiting for a runtime that has just been installed.
      for uid in podUIDs { wake(uid, at: turn.now) }
    }
    node = report
    node?.transitions = transitions
    // A pod waits for its devices, so that it does not fail while a device plugin restarts.
    var withoutDevices = report
    withoutDevices.devices = [:]
    room = withoutDevices.json.object.map(NodeFacts.init)
    reportNode(&turn)
  }

  mutating func reportNode(_ turn: inout Turn) {
    guard var report = node else { return }
    report.pressures = gauge.pressures
    report.isShuttingDown = shutdown?.announcement.drains == true
    report.noteTransitions(at: turn.moment.wall)
    node = report
    reports.want(
      Bytes(report.json.text()), at: keys.actualNode, by: turn.now + configuration.reportDelay)
  }
}
