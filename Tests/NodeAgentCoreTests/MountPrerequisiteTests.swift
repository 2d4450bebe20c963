import Base
import JSON
import Objects
import Testing

@testable import NodeAgentCore

@Suite struct `A volume that is not attached` {
  @Test func `an unattached volume is reported every minute, with the name of its driver`() throws {
    let spec: JSONValue = ["csi": ["driver": "disks.example", "volumeHandle": "h"]]
    let request = try MountRequest(
      PodReader(spec, path: "spec"), volume: "v", persistent: "pv", of: .empty,
      name: PodIdentity(namespace: "ns", name: "p", uid: "u"))
    var state = MountPrerequisite()
    let start = Instant(nanoseconds: 1)
    for (seconds, warnings, wake) in [(0, 0, 60), (59, 0, 60), (60, 1, 120), (61, 0, 120)] {
      let moment = ClockReading(instant: start + .seconds(seconds), wall: WallTime(milliseconds: 0))
      var step = PrerequisiteContext(at: moment, backoff: RestartBackoff())
      state.awaitAttachment(of: request, &step)
      #expect(step.events.count { $0.message.contains(bytes: "disks.example") } == warnings)
      #expect(step.wakeTime == start + .seconds(wake))
      #expect(step.commands.isEmpty)
    }
  }
}
