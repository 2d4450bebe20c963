import Base
import JSON
import Objects
import ReconcilerKit
import Testing

@testable import Reconcilers

@Suite struct `DaemonSet controller` {
  private let controller = DaemonSetReconciler()
  private let surge = SetScene.rolling(["maxSurge": 1, "maxUnavailable": 0])

  /// Creates a scene with the nodes 0, 1 and 2. `first` is the spec of node 0.
  private func scene(_ spec: JSONValue = [:], first: JSONValue = [:], pods: String) -> SetScene {
    var scene = SetScene(controller, spec: spec, pods: pods)
    for node in [SetScene.node("0", first), SetScene.node("1"), SetScene.node("2")] {
      _ = scene.view.put(.of(node))
    }
    return scene
  }

  /// Each row has the pods and the expected actions, in the notation of `SetScene`.
  private func expect(
    _ spec: JSONValue, first: JSONValue = [:], _ rows: KeyValuePairs<String, String>
  ) {
    for (pods, moves) in rows {
      let found = scene(spec, first: first, pods: pods).podChanges
      #expect(found == moves, "\(pods) with \(spec.text()) and \(first.text())")
    }
  }

  private func tainted(_ key: String, _ effect: Taint.Effect) -> JSONValue {
    ["taints": [Taint(key: key, effect: effect).view.value]]
  }

  private func podSpec(_ spec: JSONValue) -> JSONValue { ["template": ["spec": spec]] }

  @Test func `each eligible node has one pod`() {
    let (all, others) = ("+0c +1c +2c", "+1c +2c")
    expect(
      [:],
      [
        "": all, "0c~": others, "0c+ 0a+ 1c+ 2c+": "-0a", "0cx 1c+ 2c+": "+0c",
        "0ax 0c? 1c+ 2c+": "-0a",
      ])
    expect(podSpec(["nodeSelector": ["rack": "1"]]), ["0c+": "-0c +1c"])
    expect(podSpec(["nodeName": "2"]), ["": "+2c"])
    expect(
      [:], first: tainted("gpu", .noSchedule), ["": others, "0c+": others, "0cx 1c+ 2c+": "-0c"])
    expect([:], first: tainted("gpu", .noExecute), ["0c+ 1c+ 2c+": "-0c"])
    expect([:], first: tainted("gpu", .preferNoSchedule), ["": all])
    expect(podSpec(["tolerations": [["key": "gpu"]]]), first: tainted("gpu", .noExecute), ["": all])
    expect([:], first: ["unschedulable": true], ["": all])
    expect([:], first: tainted("node.kubernetes.io/unreachable", .noExecute), ["0c-": others])
    let offline = tainted("node.kubernetes.io/network-unavailable", .noSchedule)
    expect([:], first: offline, ["": others])
    expect(podSpec(["hostNetwork": true]), first: offline, ["": all])
  }

  @Test func `a rolling update respects maxUnavailable`() {
    expect(
      [:],
      [
        "0a+ 1a+ 2a+": "-0a", "0a~ 1a+ 2a+": "", "1a+ 2a+": "+0c", "0c? 1a+ 2a+": "",
        "0c+ 1a+ 2a+": "-1a", "0a+ 1a- 2b?": "-1a -2b",
      ])
    expect(SetScene.rolling(["maxUnavailable": "34%"]), ["0a+ 1a+ 2a+": "-0a -1a"])
    expect(["minReadySeconds": 10], ["0c! 1a+ 2a+": ""])
    expect(["updateStrategy": ["type": "OnDelete"]], ["0a+ 1a-": "+2c"])
    expect(
      surge,
      [
        "0a+ 1a+ 2a+": "+0c", "0a+ 0c? 1a+ 2a+": "", "0a+ 0c+ 1a+ 2a+": "-0a",
        "0a~ 0c+ 1a+ 2a+": "+1c",
        "0a+ 0c? 1a+ 2a-": "+2c", "0a- 0c? 1c+ 2c+": "-0a", "0a+ 0b? 1a+ 2a+": "-0b",
        "0a+ 0cx 1a+ 2a+": "+0c",
      ])
  }

  @Test func `a node change queues the DaemonSet only if the node's eligibility changes`() {
    let view = scene(podSpec(["nodeSelector": ["rack": "0"]]), pods: "").view
    let node = SetScene.node("0")
    let rows: [([String], JSONValue, wakes: Bool)] = [
      (["status", "allocatable", "cpu"], "2", false),
      (["metadata", "labels", "other"], "x", false),
      (["spec"], tainted("node.kubernetes.io/disk-pressure", .noSchedule), false),
      (["metadata", "labels", "rack"], "x", true), (["spec"], tainted("gpu", .noSchedule), true),
    ]
    for (path, value, wakes) in rows {
      let keys = controller.affectedKeys(
        old: .of(node), new: .of(node.setting(path, value)), in: view)
      #expect(keys.isEmpty != wakes, "\(path)")
    }
  }

  @Test func `a pod that is pending on a deleted node is deleted`() {
    var set = SetWorld(controller, seed: 1)
    set.add(node: "3")
    set.world.runUntilIdle(nodes: false)
    #expect(set.pods.count == 4)
    set.world.delete(ObjectKey(.node, name: "3"))
    set.world.runUntilIdle(nodes: false)
    #expect(set.pods.compactMap(\.pod?.node).sorted() == ["0", "1", "2"])
  }

  @Test(arguments: SetWorld.seeds)
  func `a surge leaves no node without a ready pod`(seed: UInt64) {
    var set = SetWorld(controller, spec: surge, seed: seed)
    set.world.check = { view, _ in
      let active = view.objects(.pod).filter(\.isActivePod).compactMap(\.pod)
      let served = Set(active.filter(\.isReady).map(\.node))
      #expect(active.count <= 4 && served.count == 3)
    }
    set.roll(to: "broken")
    set.roll(to: "b")
    #expect(set.images == ["b", "b", "b"])
  }

  @Test(arguments: SetWorld.seeds)
  func `a pod that keeps failing is recreated with increasing delays`(seed: UInt64) throws {
    var set = SetWorld(controller, seed: seed)
    var delays: [Int] = []
    for lifetime: Int64 in [0, 0, 0, 0, 3600, 0] {
      let pod = try #require(set.world.store.pods(onNode: "0").first)
      set.world.advanceTime(seconds: lifetime)
      set.world.setReady(pod, false, phase: "Failed")
      for seconds in 0...10 {
        set.runUntilIdle()
        if set.world.store[pod.key] == nil {
          delays.append(seconds)
          break
        }
        set.world.advanceTime(seconds: 1)
      }
    }
    #expect(delays == [0, 1, 2, 4, 0, 1])
  }
}
