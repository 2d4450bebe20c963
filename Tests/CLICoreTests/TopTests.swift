import JSON
import Testing

@testable import CLICore

@Suite struct `Resource metrics in keelson top` {
  private func node(_ name: JSONValue, cpu: JSONValue, boot: JSONValue = "") -> JSONValue {
    [
      "metadata": ["name": name],
      "status": ["allocatable": ["cpu": cpu, "pods": "10"], "nodeInfo": ["bootID": boot]],
    ]
  }

  private func pod(on node: JSONValue, cpu: JSONValue, phase: JSONValue = "Running") -> JSONValue {
    let container: JSONValue = ["resources": ["requests": ["cpu": cpu]]]
    return ["spec": ["nodeName": node, "containers": [container]], "status": ["phase": phase]]
  }

  @Test func `top counts only scheduled pods that have not terminated`() {
    let pods = [
      pod(on: "a", cpu: "1"), pod(on: "a", cpu: "250m", phase: "Pending"),
      pod(on: "a", cpu: "8", phase: "Succeeded"), pod(on: "", cpu: "8", phase: "Pending"),
    ]
    let balance = NodeResourceSummary.summaries(of: [node("a", cpu: "4")], pods: pods)[0]
    #expect(balance[.cpu] == ResourceTotals(total: 4000, requested: 1250, used: nil, free: 2750))
    #expect(balance[.pods] == ResourceTotals(total: 10, requested: 2, used: 1, free: 8))
  }

  @Test func `a pod-level limit replaces the sum of the containers' limits`() {
    func limits(pod: JSONValue, containers: JSONValue...) -> [Int64?] {
      let list = containers.map { limits -> JSONValue in ["resources": ["limits": limits]] }
      let spec: JSONValue = ["resources": ["limits": pod], "containers": .array(list)]
      let summary = PodResourceSummary(["spec": spec], measured: UsageMeasurements())
      return [summary?.limit(.cpu), summary?.limit(.memory)]
    }
    let container: JSONValue = ["cpu": "100m", "memory": "1Ki"]
    #expect(limits(pod: ["cpu": "1"], containers: container, container) == [1000, 2048])
    #expect(limits(pod: ["memory": "4Ki"], containers: container, [:]) == [nil, 4096])
  }

  @Test func `an overcommitted node does not reduce the free capacity of other nodes`() {
    let pods = [pod(on: "a", cpu: "9E"), pod(on: "a", cpu: "9E")]
    let nodes = NodeResourceSummary.summaries(
      of: [node("a", cpu: "1"), node("b", cpu: "2")], pods: pods)
    #expect(
      NodeResourceAggregator(nodes: nodes)[.cpu]
        == ResourceTotals(total: 3000, requested: .max, used: nil, free: 2000))
  }

  @Test func `the usage of a host with several nodes is counted once`() {
    var measured = UsageMeasurements()
    for name: JSONValue in ["a", "b", "c"] {
      measured.add(metrics: ["metadata": ["name": name], "usage": ["cpu": "1", "memory": "1Gi"]])
    }
    let nodes = [
      node("a", cpu: "4", boot: "x"), node("b", cpu: "4", boot: "x"), node("c", cpu: "2"),
    ]
    let pool = NodeResourceAggregator(
      nodes: NodeResourceSummary.summaries(of: nodes, pods: [], measured: measured))
    #expect(pool[.cpu] == ResourceTotals(total: 10_000, requested: 0, used: 2000, free: 10_000))
    #expect(pool.totalCountingHostsOnce(.cpu) == 6000 && pool.totalCountingHostsOnce(.pods) == 30)
    #expect(pool.sharedHosts == [["a", "b"]])
  }

  @Test(arguments: ["", ".", "cpu.", "cpu.free", "pods", "disk", "cpu.used.more"])
  func `pods cannot be sorted by a column that they lack`(text: String) {
    #expect(TopSortOrder(text, ofPods: true) == nil)
  }

  @Test func `amounts are formatted in Kubernetes units`() {
    let sizes: [Int64?] = [nil, 0, 1023, 1536, 640 << 20, .max]
    #expect(
      sizes.map(TopResource.memory.formatAmount) == ["-", "0", "1023", "1.5Ki", "640Mi", "8Ei"])
    #expect([250, 2000, 2500].map(TopResource.cpu.formatAmount) == ["250m", "2", "2500m"])
  }
}
