import Base
import JSON
import Testing

@testable import NodeAgentCore

@Suite struct `Resources of containers` {
  private func container(_ requests: JSONValue, _ limits: JSONValue = nil) -> JSONValue {
    ["resources": ["requests": requests, "limits": limits]]
  }

  private func values(_ requests: JSONValue, _ limits: JSONValue) throws -> CgroupValues {
    CgroupValues(try ContainerResources(PodReader(container(requests, limits), path: "c")))
  }

  private func text(_ settings: [CgroupValues.FileSetting]) -> String {
    settings.map { "\($0.file)=\($0.text)" }.joined(separator: " ")
  }

  // Kubernetes: "Pod Quality of Service Classes", "Sidecar Containers", "Pod Overhead".
  @Test func `a pod's QoS class, requests and limits are derived from its containers`() throws {
    let amounts: JSONValue = ["cpu": "100m", "memory": "1k"]
    let (fixed, huge) = (container(nil, amounts), container(["memory": "7Ei"]))
    let sidecar: JSONValue = ["restartPolicy": "Always", "resources": ["limits": amounts]]
    let setUp = container(nil, ["cpu": "1", "memory": "500"])
    let table: [(JSONValue, PodResources.QoSClass, [Int64?])] = [
      (
        ["containers": [container(["cpu": "0"])], "overhead": amounts], .bestEffort,
        [nil, nil, nil, nil]
      ),
      (["containers": [fixed, fixed]], .guaranteed, [200, 2000, 200, 2000]),
      (["containers": [fixed], "overhead": ["cpu": "5m"]], .guaranteed, [105, 1000, 105, 1000]),
      (["containers": [fixed], "initContainers": [[:]]], .burstable, [100, 1000, nil, nil]),
      (["containers": [container(["cpu": "0"], amounts)]], .burstable, [nil, 1000, 100, 1000]),
      (
        ["containers": [fixed], "initContainers": [sidecar, setUp]], .guaranteed,
        [1100, 2000, 1100, 2000]
      ),
      (
        ["containers": [fixed], "initContainers": [setUp, sidecar]], .guaranteed,
        [1000, 2000, 1000, 2000]
      ),
      (
        ["containers": [[:]], "resources": ["limits": amounts]], .guaranteed,
        [100, 1000, 100, 1000]
      ),
      (["containers": [huge, huge]], .burstable, [nil, .max, nil, nil]),
    ]
    for (spec, quality, expected) in table {
      let pod = try PodResources(PodReader(spec, path: "spec"))
      let sums = [pod.total.requests, pod.total.limits].flatMap {
        [$0.cpuMillicores, $0.memoryBytes]
      }
      #expect(pod.qosClass == quality && sums == expected, "\(spec.text()): \(pod)")
      #expect(try PodResources(StateFileReader(holding: pod.json)) == pod)
    }
  }

  @Test func `an unknown resources field is rejected by name`() {
    let requested: JSONValue = ["resources": ["claims": [["name": "a"]], "later": 1]]
    #expect(throws: PodError.unsupported(fields: ["c.resources.later"])) {
      try ContainerResources(PodReader(requested, path: "c"))
    }
  }

  // KEP-2254 has the conversions: one core is 1024 shares, and a weight of 39.
  @Test func `requests and limits are converted to cgroup values that the kernel accepts`() throws {
    let table: [(CgroupValues, v1: [String], v2: [String])] = [
      (try values(nil, nil), ["-1", "2", "-1"], ["max", "1", "max"]),
      (try values(nil, ["cpu": "1m"]), ["-1", "2", "1000"], ["max", "1", "1000"]),
      (
        try values(["cpu": "1"], ["cpu": "2", "memory": "4Ki"]), ["4096", "1024", "200000"],
        ["4096", "39", "200000"]
      ),
      (
        try values(nil, ["cpu": "8Ei"]), ["-1", "262144", "17592186044415"],
        ["max", "10000", "17592186044415"]
      ),
    ]
    for (values, v1, v2) in table {
      #expect(values.orderedSettings(.v1, hasSwapAccounting: false).map(\.text) == v1)
      #expect(values.orderedSettings(.v2, hasSwapAccounting: false).map(\.text) == v2)
    }
    let all = text(table[2].0.orderedSettings(.v2, hasSwapAccounting: true))
    #expect(all == "memory.max=4096 memory.swap.max=0 cpu.weight=39 cpu.max=200000")
    #expect(text(table[1].0.limitSettings(.v1)) == "cpu.cfs_quota_us=1000")
  }

  @Test func `a resize never sets the memory-plus-swap limit below the memory limit`() throws {
    let desired = try values(nil, ["cpu": "1", "memory": "8192"])
    let firsts = [4096, 16384, nil].map {
      desired.orderedSettings(.v1, hasSwapAccounting: true, oldMemoryBytes: $0)[0].file
    }
    #expect(
      firsts == ["memory.memsw.limit_in_bytes", "memory.limit_in_bytes", "memory.limit_in_bytes"])
    for (quota, memory, expected) in [
      ("200000 100000\n", "4096\n", "memory.max=8192 cpu.max=200000"),
      ("-1\n", "16384\n", "memory.max=16384"), ("1000\n", "max\n", "cpu.max=100000"),
    ] {
      let wide = desired.withLimitsRaised(to: CgroupValues(quota: quota, memory: memory))
      #expect(text(wide.limitSettings(.v2)) == expected)
    }
  }

  @Test func `the OOM score follows the QoS class, within the host's limits`() {
    var host = ContainerHostProperties(architecture: "amd64", memoryBytes: 8000)
    #expect(
      [0, 2000, .max].map { host.oomScore(.burstable, requestedBytes: $0) } == [999, 750, 3])
    #expect(host.oomScore(.guaranteed, requestedBytes: 1) == -997)
    host.capabilities = .containerDefault
    #expect(host.oomScore(.guaranteed, requestedBytes: 1) == 0)
  }
}

extension StateFileReader {
  /// Serializes a value as a state file, and reads it back.
  init(holding value: JSONValue) throws {
    var object = try #require(value.object)
    object["format"] = "test"
    try self.init(Bytes(JSONValue.object(object).text()), format: "test")
  }
}
