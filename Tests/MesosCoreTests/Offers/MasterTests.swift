import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore
import ReconcilerKit
import Testing

@testable import MesosCore

@Suite struct MasterTests {
  private var rig = MasterRig(failoverSeconds: 60)

  @Test
  mutating func `ACCEPT keeps the placeholder pod, and responds once the task's pod exists`() {
    rig.call("ACCEPT", rig.acceptBody)
    let writes = rig.reconcile().plans.values.joined().map(\.description)
    #expect(writes == ["POST /api/v1/namespaces/mesos/pods"])
    #expect(rig.statuses == [])
    rig.runUntilIdle()
    #expect(rig.statuses == [202])
    #expect(rig.pods(in: "keelson-offers").isEmpty)
  }

  @Test
  mutating func `an offer is rescinded before its placeholder pod's deadline, and is then invalid`()
  {
    rig.runUntilIdle(after: 28)
    #expect(rig.reconcile().wakeTime == WallTime(milliseconds: 29_000))
    #expect(rig.sentEvents("rescind").isEmpty)
    rig.runUntilIdle(after: 1)
    #expect(rig.sentEvents("rescind").count == 1)
    rig.call("ACCEPT", rig.acceptBody)
    rig.runUntilIdle()
    #expect(rig.states == ["TASK_LOST"])
    #expect(rig.pods(in: "mesos").isEmpty)
  }

  @Test(arguments: [("6", 1), ("7", 2)])
  mutating func `new capacity is not offered while outstanding offers block a pending pod`(
    cores: String, offers: Int
  ) {
    let spec: JSONValue = ["containers": [["resources": ["requests": ["cpu": .string(cores)]]]]]
    let pod = WatchedCollection.pods.objectReference(of: "large", in: "default").makeObject([
      "spec": spec
    ])
    rig.cache.apply(.changed(pod), to: .pods)
    rig.resizeNode(to: 6)
    rig.runUntilIdle()
    #expect(rig.sentEvents("offers").count == offers)
  }

  @Test
  mutating func `an offer's placeholder pod is not created in the same second as a pending pod`() {
    let pod: JSONValue = [
      "metadata": [
        "name": "new", "namespace": "default", "creationTimestamp": "1970-01-01T00:00:00Z",
      ],
      "spec": ["containers": [["resources": ["requests": ["cpu": "4"]]]]],
    ]
    rig.cache.apply(.changed(pod), to: .pods)
    let offers = rig.acceptBody["offer_ids"] ?? .null
    rig.call("DECLINE", ["offer_ids": offers, "filters": ["refuse_seconds": 0]])
    rig.runUntilIdle()
    #expect(rig.pods(in: "keelson-offers").isEmpty)
    #expect(rig.reconcile().wakeTime == WallTime(milliseconds: 1000))
    rig.runUntilIdle(after: 1)
    #expect(rig.sentEvents("offers").count == 2)
  }

  @Test mutating func `a status update is resent and blocks the next one until it is acknowledged`()
  {
    rig.call("ACCEPT", rig.acceptBody)
    rig.runUntilIdle()
    rig.setPhase("Succeeded")
    rig.runUntilIdle(after: 10)
    #expect(rig.states == ["TASK_RUNNING", "TASK_RUNNING"])
    for podsLeft in [1, 0] {
      rig.call("ACKNOWLEDGE", rig.sentEvents("update").last?["status"] ?? .null)
      rig.runUntilIdle()
      #expect(rig.states.last == "TASK_FINISHED")
      #expect(rig.pods(in: "mesos").count == podsLeft)
    }
  }

  @Test mutating func `tasks keep running for the failover timeout after the stream closes`() {
    rig.call("ACCEPT", rig.acceptBody)
    rig.master.handleConnectionClosed(1, now: rig.now)
    rig.runUntilIdle()
    rig.runUntilIdle(after: 59)
    #expect(rig.pods(in: "mesos").count == 1)
    rig.runUntilIdle(after: 1)
    #expect(rig.pods(in: "mesos").isEmpty)
    #expect(rig.cache.objects(of: .records).isEmpty)
  }

  @Test mutating func `a pod that the API server rejects results in TASK_ERROR`() throws {
    rig.call("ACCEPT", rig.acceptBody)
    let subjects = rig.reconcile().plans.keys
    rig.master.writesFinished(
      for: try #require(subjects.first), of: .everything, failure: .init("quota", status: 403))
    rig.runUntilIdle()
    #expect(rig.states == ["TASK_ERROR"])
    #expect(rig.pods(in: "mesos").isEmpty)
  }

  @Test mutating func `an idle stream receives a heartbeat every 15 seconds`() {
    let before = rig.sentEvents("type").count
    #expect(rig.reconcile().wakeTime == WallTime(milliseconds: 15_000))
    rig.runUntilIdle(after: 15)
    #expect(rig.sentEvents("type").dropFirst(before) == ["HEARTBEAT"])
  }
}
