import Base
import JSON
import Objects
import ReconcilerKit
import Registry
import Testing

@testable import Reconcilers

@Suite struct `The default Pod Security level` {
  private static func namespace(_ name: String, labels: JSONValue = [:]) -> JSONValue {
    [
      "apiVersion": "v1", "kind": "Namespace", "spec": [:], "status": ["phase": "Active"],
      "metadata": ["name": .string(name), "uid": .string(name), "labels": labels],
    ]
  }

  private static func report(runtime: String, isRoot: Bool) -> JSONValue {
    nodeReport().replacing("isolation", ["runtime": .string(runtime), "root": .bool(isRoot)])
  }

  private func scenario(systemLabels: JSONValue = [:]) -> NodeScenario {
    var scenario = NodeScenario([PodSecurityReconciler()])
    scenario.put(Self.namespace("kube-system", labels: systemLabels))
    return scenario
  }

  private func defaultLevel(_ scenario: NodeScenario) -> String? {
    scenario.view[DefaultPodSecurity.key]?.meta.labels[DefaultPodSecurity.label]
  }

  @Test(arguments: ["containers", "process", "hollow"], [true, false])
  func `is set only if a node runs containers as root`(runtime: String, isRoot: Bool) {
    var scenario = scenario()
    scenario.put(.actualNode("n1"), Self.report(runtime: runtime, isRoot: isRoot))
    scenario.runUntilIdle()
    #expect(defaultLevel(scenario) == (runtime == "containers" && isRoot ? "baseline" : nil))
  }

  @Test func `is not changed if the administrator has chosen one`() {
    var scenario = scenario(systemLabels: ["keelson.dev/default-pod-security": "privileged"])
    scenario.put(podObject("p", spec: ["hostPID": true]))
    scenario.put(.actualNode("n1"), Self.report(runtime: "containers", isRoot: true))
    scenario.runUntilIdle()
    #expect(scenario.committed.isEmpty)
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `exempts exactly the unlabeled namespaces whose workloads need it`(seed: UInt64) {
    var (scenario, random) = (scenario(), PRNG(seed: seed))
    let specs: [JSONValue] = [
      [:], ["hostNetwork": true], ["volumes": [["name": "v", "hostPath": ["path": "/"]]]],
      ["runtimeClassName": "process"], ["nodeName": "plain"],
    ]
    var expected: [String: String] = [:]
    for name in (0..<8).map({ "team-\($0)" }) {
      let (choice, isLabeled) = (random.randomBelow(specs.count), random.randomBelow(4) == 0)
      let labels: JSONValue = isLabeled ? ["pod-security.kubernetes.io/enforce": "restricted"] : [:]
      scenario.put(Self.namespace(name, labels: labels))
      let pod = podObject(name, meta: ["namespace": .string(name)], spec: specs[choice])
      let cronJob = pod.replacing("apiVersion", "batch/v1").replacing("kind", "CronJob")
        .replacing("spec", ["jobTemplate": ["spec": ["template": ["spec": pod["spec"] ?? [:]]]]])
      scenario.put(random.randomBelow(2) == 0 ? pod : cronJob)
      expected[name] = isLabeled ? "restricted" : choice == 0 ? nil : "privileged"
    }
    scenario.put(.actualNode("plain"), Self.report(runtime: "process", isRoot: true))
    scenario.put(.actualNode("n1"), Self.report(runtime: "containers", isRoot: true))
    scenario.runUntilIdle()
    var levels: [String: String] = [:]
    for namespace in scenario.view.objects(.namespace) {
      levels[namespace.meta.name] = namespace.meta.labels[DefaultPodSecurity.enforceLabel]
    }
    #expect(levels == expected)
    #expect(defaultLevel(scenario) == "baseline")
    // Only the last step sets the default, so no workload is rejected in between.
    #expect(scenario.committed.dropLast().allSatisfy { $0.event?.reason == "PodSecurityExempted" })
  }
}
