import Base
import JSON
import Objects

/// Reports the node's status: the host's properties, plus the conditions that the agent tracks.
extension AgentCore {
  mutating func updateNodeReport(_ report: NodeReport, _ context: inout StepContext) {
    let transitions = node?.transitions ?? [:]
    if report.runtimeHandlers != node?.runtimeHandlers {
      // Some pods may be waiting for a runtime that has just been installed.
      for uid in podUIDs { requeuePod(uid, at: context.now) }
    }
    node = report
    node?.transitions = transitions
    // Devices are excluded from admission, so that a pod waits instead of failing while a device
    // plugin restarts.
    var withoutDevices = report
    withoutDevices.devices = [:]
    nodeInfo = withoutDevices.json.object.map(NodeSummary.init)
    queueNodeReport(&context)
  }

  mutating func queueNodeReport(_ context: inout StepContext) {
    guard var report = node else { return }
    report.pressures = pressureTracker.pressures
    report.isShuttingDown = shutdown?.request.drains == true
    report.recordConditionTransitions(at: context.moment.wall)
    node = report
    reports.setDesiredValue(
      Bytes(report.json.text()), at: keys.actualNode, by: context.now + configuration.reportDelay)
  }
}
