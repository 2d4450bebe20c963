import Base
import CLICore
import PodHistory
import Testing

@Suite struct `The description of a deleted pod` {
  @Test func `each log line of a deleted pod is printed with a vertical bar before it`() {
    let now = WallTime(milliseconds: 0)
    var attempt = DeletedPod.Attempt(
      number: 1, exitCode: 1, reason: "Error", startedAt: now, finishedAt: now)
    attempt.log = "red\r\n\nEvents:\n"
    var list = DeletedPodList()
    list.pods = [DeletedPod(namespace: "shop", name: "web", uid: "u", deletedAt: now)]
    list.pods[0].containers = [DeletedPod.Container(name: "main", image: "web")]
    list.pods[0].containers[0].attempts = [attempt]
    let lines = CommandOutput.detailReport(list, now: now).text.split(separator: "\n").suffix(3)
    #expect(lines == ["    | red", "    | ", "    | Events:"])
  }
}
