import Base
import CLICore
import PodHistory
import Testing

@Suite struct `The text about a pod that is gone` {
  @Test func `marks every line of a log`() {
    let now = WallTime(milliseconds: 0)
    var attempt = GonePod.Attempt(
      number: 1, exitCode: 1, reason: "Error", startedAt: now, finishedAt: now)
    attempt.log = "red\r\n\nEvents:\n"
    var list = GoneList()
    list.pods = [GonePod(namespace: "shop", name: "web", uid: "u", goneAt: now)]
    list.pods[0].containers = [GonePod.Container(name: "main", image: "web")]
    list.pods[0].containers[0].attempts = [attempt]
    let lines = Report.describing(list, now: now).text.split(separator: "\n").suffix(3)
    #expect(lines == ["    | red", "    | ", "    | Events:"])
  }
}
