import Base
import JSON
import Objects
import Testing

@Suite struct `A typed view of a JSON object` {
  @Test func `writing a field keeps unknown fields at every level`() {
    var pod = CoreV1.Pod(value: ["a": 1, "spec": ["b": 2, "containers": [["name": "c", "d": 3]]]])
    pod.spec.nodeName = "n1"
    pod.spec.containers[0].image = "web"
    let container: JSONValue = ["name": "c", "d": 3, "image": "web"]
    #expect(pod.value == ["a": 1, "spec": ["b": 2, "containers": [container], "nodeName": "n1"]])
  }

  @Test func `zero values are written as Go writes them`() {
    let status = AppsV1.ReplicaSetStatus {
      ($0.replicas, $0.readyReplicas, $0.conditions) = (0, 0, [])
    }
    #expect(status.value == ["replicas": 0])
    let spec = AppsV1.ReplicaSetSpec { ($0.replicas, $0.minReadySeconds) = (0, 0) }
    #expect(spec.value == ["replicas": 0])
    var meta = MetaV1.ObjectMeta(value: ["labels": ["a": ""]])
    #expect(meta.labels["a"] == "")
    meta.labels["a"] = nil
    #expect(meta.isEmpty)
  }

  @Test(
    arguments: [nil, true, "x", 7, [1], ["nodeName": 1, "containers": "c", "priority": "1"]]
      as [JSONValue])
  func `a value of the wrong type is read as absent`(spec: JSONValue) {
    let pod = CoreV1.Pod(value: ["spec": spec])
    #expect(pod.spec.nodeName == "" && pod.spec.containers.isEmpty && pod.spec.priority == nil)
  }

  @Test func `list elements that are not objects are skipped`() {
    #expect(
      CoreV1.PodSpec(value: ["containers": [1, ["name": "c"]]]).containers.map(\.name) == ["c"])
  }

  @Test func `a stored condition is unchanged if only empty fields differ`() {
    let stored: JSONValue = [
      "type": "A", "status": "True", "message": "", "lastProbeTime": nil,
      "lastTransitionTime": "2026-01-01T00:00:00Z",
    ]
    var conditions = [Condition(value: stored)]
    conditions.set(.init("A", "True", "", ""), at: WallTime(milliseconds: 0))
    #expect(conditions.map(\.value) == [stored])
  }

  @Test func `an out-of-range value of a 32-bit field is clamped`() {
    #expect(
      AppsV1.ReplicaSetSpec(value: ["replicas": .number(Int64.max)]).replicas == 2_147_483_647)
  }

  @Test func `a condition's transition time changes only with its status`() {
    var conditions: [Condition] = []
    conditions.set(.init("Ready", "False", "A", ""), at: WallTime(milliseconds: 1000))
    conditions.set(.init("Ready", "False", "B", ""), at: WallTime(milliseconds: 2000))
    #expect(
      conditions.map(\.value) == [
        [
          "type": "Ready", "status": "False", "reason": "B",
          "lastTransitionTime": "1970-01-01T00:00:01Z",
        ]
      ])
    conditions.set(.init("Ready", "True", "B", ""), at: WallTime(milliseconds: 3000))
    #expect(conditions["Ready"]?.lastTransitionTime == WallTime(milliseconds: 3000))
  }
}
