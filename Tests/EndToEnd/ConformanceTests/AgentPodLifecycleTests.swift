import Base
import HTTP
import JSON
import Linux
import NodeAgent
import NodeAgentCore
import Testing

extension Conformance {
  /// Init containers, probes and hooks, with real processes.
  @Suite struct `Pod lifecycle features` {
    private func putDesiredPod(
      _ node: AgentNode, _ uid: String, spec: JSONValue, isDeleted: Bool = false
    ) async throws {
      var metadata = JSONObject()
      metadata["name"] = .string(uid)
      metadata["namespace"] = "default"
      metadata["uid"] = .string(uid)
      if isDeleted { metadata["deletionTimestamp"] = "2026-11-22T17:30:00Z" }
      let pod: JSONValue = ["metadata": .object(metadata), "spec": spec]
      try await node.run(["put", node.desiredKey(uid), pod.text()])
    }

    private func shell(_ name: String, _ script: String, _ more: JSONValue = [:]) -> JSONValue {
      var container = JSONObject()
      container["name"] = .string(name)
      container["command"] = ["/bin/sh", "-c", .string(script)]
      for member in more.object?.members ?? [] { container[member.name] = member.value }
      return .object(container)
    }

    private func isReady(_ status: JSONValue?) -> Bool {
      (status?["status"]?["conditions"]?.array ?? []).contains {
        $0["type"]?.string == "Ready" && $0["status"]?.string == "True"
      }
    }

    /// The store's history has every status report, and none may show the pod as ready.
    @Test func `a command that exits immediately is never reported as ready`() async throws {
      try await AgentNode.serving { node, cluster in
        let watch = try cluster.etcdctl().start(
          ["watch", "--prefix", "/nodes/n1/actual/pods/"], in: node.scratch, named: "watch")
        for number in 0..<6 {
          let command: JSONValue = number % 2 == 0 ? ["false"] : ["true"]
          try await putDesiredPod(
            node, "u\(number)", spec: ["containers": [["name": "main", "command": command]]])
        }
        for number in 0..<6 {
          _ = try await node.container("u\(number)", "u\(number)'s crash loop") {
            $0["restartCount"]?.int64 ?? 0 >= 2
          }
        }
        try await watch.kill()
        let reported = try watch.output().split(separator: "\n").filter { $0.hasPrefix("{") }
        #expect(reported.count >= 6)
        for line in reported { #expect(!isReady(try JSONValue(parsing: Bytes(String(line))))) }
      }
    }

    @Test func `a program that keeps running becomes ready`() async throws {
      try await AgentNode.serving { node, _ in
        let start = Machine.now()
        try await putDesiredPod(node, "u1", spec: ["containers": [shell("main", "exec sleep 60")]])
        try await eventually("u1 is ready") {
          isReady(try await node.status("u1")) ? true : nil
        }
        reportDuration("process-start", Machine.now() - start)
      }
    }

    @Test func `init containers, an exec probe and a lifecycle hook run in order`() async throws {
      try await AgentNode.serving { node, _ in
        let path = node.scratch.path
        let probe: JSONValue = ["exec": ["command": ["test", "-e", .string(path + "/well")]]]
        let hook: JSONValue = ["exec": ["command": ["touch", .string(path + "/stopped")]]]
        let spec: JSONValue = [
          "terminationGracePeriodSeconds": 5,
          "initContainers": [shell("first", "echo first >> \(path)/story")],
          "containers": [
            shell(
              "main", "echo main >> \(path)/story; exec sleep 60",
              ["readinessProbe": probe, "lifecycle": ["preStop": hook]])
          ],
        ]
        try await putDesiredPod(node, "u1", spec: spec)
        _ = try await node.container("u1", "u1 runs") { $0["state"]?["running"] != nil }
        // A container is reported as running before its program has done anything.
        try await eventually("the main container has begun its story") {
          try Files.read(path + "/story").text == "first\nmain\n" ? true : nil
        }
        #expect(!isReady(try await node.status("u1")))
        _ = try node.scratch.write("well", "")
        try await eventually("u1 is ready") { isReady(try await node.status("u1")) ? true : nil }
        try await putDesiredPod(node, "u1", spec: spec, isDeleted: true)
        _ = try await node.container("u1", "u1 has ended") { $0["state"]?["terminated"] != nil }
        #expect(Files.exists(path + "/stopped"))
      }
    }

    /// The probe takes longer than the delay of a status report, and needs two successes.
    @Test func `a ready pod stays ready when the agent restarts`() async throws {
      try await AgentNode.serving { node, cluster in
        let watch = try cluster.etcdctl().start(
          ["watch", "--prefix", "/nodes/n1/actual/pods/"], in: node.scratch, named: "watch")
        let probeLog = try node.scratch.write("asked", "")
        let probe: JSONValue = [
          "exec": ["command": ["/bin/sh", "-c", .string("sleep 0.3; echo >> \(probeLog)")]],
          "periodSeconds": 1, "timeoutSeconds": 10, "successThreshold": 2,
        ]
        let main = shell("main", "exec sleep 60", ["readinessProbe": probe])
        try await putDesiredPod(node, "u1", spec: ["containers": [main]])
        try await eventually("u1 is ready") { isReady(try await node.status("u1")) ? true : nil }
        try await node.killAgent()
        let count = try Files.read(probeLog).count
        try await node.startAgent()
        try await eventually("the next agent has asked") {
          try Files.read(probeLog).count > count + 2 ? true : nil
        }
        try await watch.kill()
        let reported = try watch.output().split(separator: "\n").filter { $0.hasPrefix("{") }
          .map { try JSONValue(parsing: Bytes(String($0))) }
        #expect(reported.contains(where: isReady))
        #expect(reported.drop { !isReady($0) }.allSatisfy(isReady))
      }
    }

    /// The store's member serves HTTP and grpc.health.v1.Health on its client port.
    @Test func `network probes succeed with a server and fail without one`() async throws {
      try await AgentNode.serving { node, cluster in
        let url = try URL(cluster.clientURL(0))
        let port = JSONValue.number(JSONNumber(Int64(url.port ?? 0)))
        let probes: [(String, JSONValue)] = [
          ("http", ["httpGet": ["path": "/health", "port": port]]),
          ("missing", ["httpGet": ["path": "/no/such/page", "port": port]]),
          ("tcp", ["tcpSocket": ["port": port]]), ("nobody", ["tcpSocket": ["port": 1]]),
          ("grpc", ["grpc": ["port": port]]),
        ]
        let containers = probes.map { name, probe in
          shell(name, "exec sleep 60", ["readinessProbe": probe])
        }
        try await putDesiredPod(node, "u1", spec: ["containers": .array(containers)])
        var last: [String] = []
        try await eventually("three of five are ready") {
          "\(last)"
        } _: {
          let statuses = try await node.status("u1")?["status"]?["containerStatuses"]?.array ?? []
          last = statuses.filter { $0["ready"]?.bool == true }.compactMap { $0["name"]?.string }
          return last == ["http", "tcp", "grpc"] ? true : nil
        }
      }
    }
  }
}
