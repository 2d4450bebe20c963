import Base
import JSON
import Objects
import Testing

@Suite struct `Scheduling constraints that pods share` {
  private func summary(_ pod: JSONValue) -> PodSummary { PodSummary(pod.object ?? JSONObject()) }

  @Test(arguments: 0..<4) func `shared constraints equal the decoded ones`(seed: Int) {
    var random = PRNG(seed: UInt64(seed))
    let term: JSONValue = ["topologyKey": "zone", "labelSelector": [:], "matchLabelKeys": ["a"]]
    let rules: JSONValue = ["requiredDuringSchedulingIgnoredDuringExecution": [term]]
    let container: JSONValue = ["name": "c", "resources": ["requests": ["cpu": "2"]]]
    let changes: [(path: [String], values: [JSONValue])] = [
      (["metadata", "namespace"], ["one", "two"]),
      (["metadata", "labels", "a"], ["1", "2"]),
      (["spec", "nodeName"], ["n1", "n2"]),
      (["spec", "hostname"], ["p-0", "p-1"]),
      (["spec", "volumes"], [[], [["name": "v"]]]),
      (["spec", "containers"], [[], [container]]),
      (["spec", "nodeSelector", "disk"], ["hdd", "ssd"]),
      (["spec", "affinity", "podAntiAffinity"], [[:], rules]),
    ]
    var pod = podObject("p")
    var previous = summary(pod)
    for _ in 0..<100 {
      let change = changes[random.randomBelow(changes.count)]
      pod = pod.setting(change.path, change.values[random.randomBelow(2)])
      let (shared, decoded) = (summary(pod), summary(pod))
      shared.shareConstraints(with: previous)
      #expect(shared.requirements == decoded.requirements)
      #expect(shared.affinityRules == decoded.affinityRules)
      previous = shared
    }
  }

  @Test func `a bound pod shares the requirements of its pending version`() {
    let (pending, bound) = (summary(podObject("p")), summary(podObject("p", node: "n1")))
    bound.shareConstraints(with: pending)
    #expect(bound.requirements === pending.requirements)
  }
}
