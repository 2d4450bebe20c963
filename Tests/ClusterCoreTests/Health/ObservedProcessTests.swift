import Base
import EtcdAPI
import Testing

@testable import ClusterCore

@Suite struct `The processes of a host` {
  @Test func `a process that keeps restarting is crash looping until it has run for a while`() {
    var process = HostProcess(pid: 7, startTicks: 1)
    #expect(ObservedProcess("p", .proxy, process).health(restarts: 5).state == .crashLooping)
    #expect(ObservedProcess("p", .proxy, nil).health(restarts: 4).state == .notRunning)
    process.ageSeconds = 10
    #expect(ObservedProcess("p", .proxy, process).health(restarts: 5).state == .ready)
  }

  @Test func `a node counts its desired and static pods, and reads its conditions`() {
    let values = [
      "desired/pods/a": "{}", "desired/pods/b": "{}",
      "actual/pods/a": #"{"status":{"phase":"Running"}}"#, "actual/pods/deleted": "{",
      "actual/pods/s": #"{"staticPod":{},"status":{"phase":"Running"}}"#,
      "actual/node": #"{"status":{"conditions":[{"type":"Ready","status":"False"}]}}"#,
    ]
    let entries = values.map { KeyValue(key: Bytes("/nodes/n/" + $0), value: Bytes($1)) }
    let node = StoredNode("n", entries: entries, isRoot: true)
    #expect(node.text == "no heartbeat, 2 of 3 pods running")
    #expect(node.health.notReady == "no reason given")
  }
}
