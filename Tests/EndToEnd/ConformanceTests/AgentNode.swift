import Base
import JSON
import Linux
import NodeAgent
import NodeAgentCore

/// One node agent that runs against a one-member store, with the operations that tests need.
actor AgentNode {
  nonisolated let name: String
  nonisolated let scratch: ScratchDirectory
  private let cluster: StoreCluster
  private let etcdctl: Program
  private let keelson: Program
  private var agent: RunningProgram?
  private var agents = 0

  private init(name: String, cluster: StoreCluster, keelson: Program?) throws {
    self.name = name
    self.cluster = cluster
    self.keelson = try keelson ?? Program.keelson.get()
    scratch = try ScratchDirectory()
    etcdctl = try cluster.etcdctl()
  }

  /// Runs `body` with a store and a node agent, and always stops all processes afterwards.
  static func serving<Result: Sendable>(
    _ name: String = "n1", flags: [String] = [], keelson: Program? = nil,
    _ body: (AgentNode, StoreCluster) async throws -> Result
  ) async throws -> Result {
    try await StoreCluster.serving(1, flags: flags) { cluster in
      let node = try AgentNode(name: name, cluster: cluster, keelson: keelson)
      do {
        try await node.startAgent()
        let result = try await body(node, cluster)
        try await node.shutDown()
        return result
      } catch {
        try await node.shutDown()
        throw error
      }
    }
  }

  /// Returns the program wrapped in its own user namespace, in which the inotify limit `instances`
  /// or `watches` is 0. Other processes are unaffected.
  static func keelson(withoutInotify limit: String) throws -> Program {
    let script = "echo 0 > /proc/sys/user/max_inotify_\(limit) && exec \"$0\" \"$@\""
    return try Program.locate("unshare", package: "util-linux").get().with([
      "--user", "--map-root-user", "sh", "-c", script, try Program.keelson.get().path,
    ])
  }

  // MARK: - Agent

  func startAgent() throws {
    agents += 1
    agent = try keelson.start(
      [
        "agent", "--runtime", "process", "--node", name, "--dir", "\(scratch.path)/node",
        "--endpoints",
        cluster.endpoints, "--restart-backoff", "300ms",
      ], in: scratch, named: "agent\(agents)")
  }

  func killAgent() async throws {
    try await agent?.kill()
    agent = nil
  }

  func signalAgent(_ signal: Signal) async throws -> ProcessExit? {
    guard let agent else { return nil }
    try agent.signal(signal)
    self.agent = nil
    return try await agent.waitForExit(within: .seconds(10))
  }

  func agentLog() -> String {
    (1...max(1, agents)).map { number in
      do {
        return "agent \(number):\n" + (try Files.read("\(scratch.path)/agent\(number).err").text)
      } catch {
        return "agent \(number): no log\n"
      }
    }.joined()
  }

  // MARK: - Pods

  /// Stores a desired pod with one container. Each start appends its PID to a file.
  func putDesiredPod(
    _ uid: String, _ script: String, policy: String = "Always", grace: Int = 2,
    metadata: [(String, JSONValue)] = [], limits: JSONValue = [:]
  ) async throws {
    var object = JSONObject()
    object["name"] = .string(uid)
    object["namespace"] = "default"
    object["uid"] = .string(uid)
    for (name, value) in metadata { object[name] = value }
    // Kubernetes reduces `$$` to `$` in a command.
    let command = "echo $$$$ >> '\(startsPath(uid))'; \(script)"
    let pod: JSONValue = [
      "metadata": .object(object),
      "spec": [
        "restartPolicy": .string(policy),
        "terminationGracePeriodSeconds": .number(JSONNumber(Int64(grace))),
        "containers": [
          [
            "name": "main", "command": ["/bin/sh", "-c", .string(command)],
            "resources": ["limits": limits],
          ]
        ],
      ],
    ]
    try await run(["put", desiredKey(uid), pod.text()])
  }

  func deleteDesiredPod(_ uid: String) async throws {
    try await run(["del", desiredKey(uid)])
  }

  func get(_ key: String) async throws -> String? {
    let outcome = try await etcdctl.run(["get", key, "--print-value-only"])
    guard outcome.status == 0, !outcome.output.isEmpty else { return nil }
    return outcome.output
  }

  /// Returns the reported status, or nil if there is none.
  func status(_ uid: String) async throws -> JSONValue? {
    guard let text = try await get("/nodes/\(name)/actual/pods/\(uid)") else { return nil }
    return try JSONValue(parsing: Bytes(text))
  }

  /// Waits until the first container's status satisfies `condition`.
  func container(
    _ uid: String, _ what: String, within limit: Duration = .seconds(15),
    _ condition: (JSONValue) -> Bool
  ) async throws -> JSONValue {
    var last: JSONValue?
    return try await eventually(what, within: limit) {
      "\(last?.text() ?? "no status")\n\(agentLog())"
    } _: {
      last = try await status(uid)?["status"]?["containerStatuses"]?[0]
      guard let last, condition(last) else { return nil }
      return last
    }
  }

  func running(_ uid: String, restarts: Int64 = 0) async throws -> JSONValue {
    let status = try await container(uid, "\(uid) runs with \(restarts) restarts") {
      $0["state"]?["running"] != nil && $0["restartCount"]?.int64 == restarts
    }
    try await eventually("the process of \(uid) has begun") {
      try startedPIDs(uid).count > Int(restarts) ? true : nil
    }
    return status
  }

  /// Returns the PID of every start of a pod's container, in order.
  nonisolated func startedPIDs(_ uid: String) throws -> [Int32] {
    guard Files.exists(startsPath(uid)) else { return [] }
    return try Files.read(startsPath(uid)).text.split(separator: "\n").compactMap { Int32($0) }
  }

  nonisolated func livePIDs(_ uid: String) throws -> [Int32] {
    try startedPIDs(uid).filter { pid in
      guard let status = try ProcessStatus.read(pid: pid) else { return false }
      return !status.isZombie
    }
  }

  nonisolated func directory(_ uid: String) -> PodDirectory {
    PodDirectory("\(scratch.path)/node/pods/\(uid)")
  }

  /// Returns the pod's supervisor, or nil if none is running.
  nonisolated func supervisor(_ uid: String) throws -> Process? {
    try directory(uid).supervisor()
  }

  nonisolated func startsPath(_ uid: String) -> String { "\(scratch.path)/\(uid).starts" }
  nonisolated func desiredKey(_ uid: String) -> String { "/nodes/\(name)/desired/pods/\(uid)" }

  func run(_ arguments: [String]) async throws {
    let outcome = try await etcdctl.run(arguments)
    guard outcome.status == 0 else {
      throw ConditionTimeout(what: "etcdctl \(arguments)", seconds: 0, detail: outcome.errors)
    }
  }

  /// Stops the agent, and then every pod, as a node shutdown would.
  private func shutDown() async throws {
    try await killAgent()
    let pods = "\(scratch.path)/node/pods"
    guard Files.exists(pods) else { return }
    for uid in try Files.list(pods) {
      // The lock may pass to another supervisor, so signal each holder until it is free.
      try await eventually("the supervisor of \(uid) ends", within: .seconds(20)) {
        guard try self.directory(uid).isSupervised() else { return true }
        try? self.supervisor(uid)?.signal(.terminate)
        return nil
      }
    }
  }
}
