import Base
import Benchmark
import EventLoop
import JSON
import Linux

/// One run of the benchmark: waits for the nodes, measures, verifies and prints the results.
struct Measurement {
  private let plan: BenchPlan
  private let cluster: APICluster
  private let loop: EventLoop

  init(_ plan: BenchPlan, _ cluster: APICluster, loop: EventLoop) throws {
    self.plan = plan
    self.cluster = cluster
    self.loop = loop
  }

  /// Returns whether all checks passed.
  func run() async throws -> Bool {
    try await cluster.awaitNodes(on: loop)
    let client = try cluster.connect(on: loop)
    for name in ["single", "bare", "rolled"] {
      let namespace =
        #"{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"\#(name)"}}"#
      try await client.create("/api/v1/namespaces", namespace)
    }
    var table = ResultsTable()
    var hasPassed = try await measureSingleClient(client, &table)
    if plan.control.replicas > 0 { hasPassed = try await deployment(client, &table) && hasPassed }
    if plan.control.pods > 0 { hasPassed = try await barePods(client, &table) && hasPassed }
    let usage = try cluster.control.servers.usage()
    addMemory(usage, &table)
    if plan.definitions > 0 {
      let custom = CustomResources(plan: plan, cluster: cluster, client: client, loop: loop)
      hasPassed = try await custom.run(&table) && hasPassed
    }
    table.show()
    printLine("")
    for process in usage { printLine(process.line()) }
    return hasPassed
  }

  /// Adds the control plane's memory, which excludes the hollow nodes.
  private func addMemory(_ usage: [ProcessUsage], _ table: inout ResultsTable) {
    let control = usage.filter { $0.name != "agent" }
    let proportional = control.reduce(0) { $0 + $1.proportionalBytes } >> 20
    let rss = control.reduce(0) { $0 + $1.residentBytes } >> 20
    let recorded = RecordedKubernetes.memoryMebibytes
    table.add(
      "control plane memory (PSS)", "\(proportional) MiB",
      kubernetes: "\(decimal(recorded, 0)) MiB", isMet: Double(proportional) <= recorded / 3,
      target: "\(decimal(recorded / 3, 0)) MiB")
    table.addWithoutTarget("control plane memory (RSS)", "\(rss) MiB")
  }

  // MARK: - One client

  private func measureSingleClient(_ client: APIConnection, _ table: inout ResultsTable)
    async throws -> Bool
  {
    let path = "/api/v1/namespaces/single/configmaps"
    let creates = try await timed { number in
      let map =
        #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c\#(number)"},"#
        + #""data":{"key":"value of \#(number)"}}"#
      try await client.create(path, map)
    }
    let gets = try await timed { number in
      let response = try await client.send("GET", "\(path)/c\(number)")
      guard response.status == 200 else {
        throw BenchError.checkFailed("GET returned status \(response.status)")
      }
    }
    table.add(
      "create, one client, p50", seconds(creates.median) * 1e3, "ms",
      kubernetes: RecordedKubernetes.createMilliseconds)
    table.add(
      "get, one client, p50", seconds(gets.median) * 1e3, "ms",
      kubernetes: RecordedKubernetes.getMilliseconds)
    table.add(
      "API server CPU per create", microseconds(creates.cpu), kubernetes: "",
      isMet: creates.cpu <= .microseconds(330), target: "330 us")
    table.add(
      "API server CPU per get", microseconds(gets.cpu), kubernetes: "",
      isMet: gets.cpu <= .microseconds(66), target: "66 us")
    let concurrentCPU = try await concurrentGetCPU(path)
    table.add(
      "API server CPU per get, \(plan.clients) clients", microseconds(concurrentCPU),
      kubernetes: "",
      isMet: concurrentCPU <= .microseconds(66), target: "66 us")
    let found = try await client.list(path)
    let values = Set(found.compactMap { $0["data"]?["key"]?.string })
    printLine("  read back: \(found.count) ConfigMaps with \(values.count) values")
    return found.count == plan.requests && values.count == plan.requests
  }

  private struct Timing {
    let median: Duration
    /// The API server's CPU time per request.
    let cpu: Duration
  }

  private func timed(_ request: (Int) async throws -> Void) async throws -> Timing {
    var times: [Duration] = []
    let before = try cluster.serverCPU()
    for number in 0..<plan.requests {
      let start = Machine.now()
      try await request(number)
      times.append(Machine.now() - start)
    }
    let cpu = (try cluster.serverCPU() - before) / plan.requests
    return Timing(median: times.sorted()[times.count / 2], cpu: cpu)
  }

  /// Returns the API server's CPU time per GET with many concurrent clients.
  private func concurrentGetCPU(_ path: String) async throws -> Duration {
    let clients = try (0..<plan.clients).map { _ in try cluster.connect(on: loop) }
    // Connect first, because a handshake costs as much as many requests and is not being measured.
    for client in clients { _ = try await client.send("GET", "\(path)/c0") }
    let before = try cluster.serverCPU()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (index, client) in clients.enumerated() {
        let numbers = stride(from: index, to: plan.requests, by: clients.count)
        group.addTask {
          for number in numbers {
            let response = try await client.send("GET", "\(path)/c\(number)")
            guard response.status == 200 else {
              throw BenchError.checkFailed("GET returned status \(response.status)")
            }
          }
        }
      }
      try await group.waitForAll()
    }
    let cpu = (try cluster.serverCPU() - before) / plan.requests
    for client in clients { await client.close() }
    return cpu
  }

  // MARK: - A Deployment

  private func deployment(_ client: APIConnection, _ table: inout ResultsTable) async throws -> Bool
  {
    let path = "/apis/apps/v1/namespaces/rolled/deployments"
    try await client.create(path, BenchObjects.deployment)
    let watcher = try cluster.connect(on: loop)
    let ready = Milestone()
    let replicas = plan.control.replicas
    await watcher.watch("\(path)?watch=true") { line in
      let status = Measurement.parsed(line)["object"]?["status"]
      ready.record(Int(status?["readyReplicas"]?.int64 ?? 0), of: replicas)
    }
    let start = Machine.now()
    let patch = Bytes(#"{"spec":{"replicas":\#(replicas)}}"#)
    let response = try await client.send(
      "PATCH", "\(path)/web/scale", "application/merge-patch+json", body: patch)
    guard response.status == 200 else {
      throw BenchError.checkFailed(
        "scaling returned status \(response.status): \(response.body.text)")
    }
    try await ready.wait("replicas are ready", cluster)
    let elapsed = Machine.now() - start
    await watcher.close()
    table.add(
      "Deployment, 0 to \(replicas) ready", seconds(elapsed), "s",
      kubernetes: RecordedKubernetes.deploymentUpSeconds)
    let running = try await runningPods("rolled", client)
    let deletion = try await client.send("DELETE", "\(path)/web")
    guard deletion.status == 200 else {
      throw BenchError.checkFailed("DELETE returned status \(deletion.status)")
    }
    try await awaitNoPods("rolled", client)
    return running == replicas
  }

  // MARK: - Bare pods

  private func barePods(_ client: APIConnection, _ table: inout ResultsTable) async throws -> Bool {
    let path = "/api/v1/namespaces/bare/pods"
    let watcher = try cluster.connect(on: loop)
    let running = Milestone()
    let pods = plan.control.pods
    await watcher.watch("\(path)?watch=true") { line in
      if let name = BenchObjects.runningPod(line) { running.record(name, of: pods) }
    }
    let clients = try (0..<plan.clients).map { _ in try cluster.connect(on: loop) }
    let before = try cluster.serverCPU()
    let start = Machine.now()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (index, client) in clients.enumerated() {
        let numbers = stride(from: index, to: pods, by: clients.count)
        group.addTask {
          for number in numbers { try await client.create(path, BenchObjects.pod(number)) }
        }
      }
      try await group.waitForAll()
    }
    let created = Machine.now() - start
    try await running.wait("pods are running", cluster)
    let elapsed = Machine.now() - start
    let cpu = try cluster.serverCPU() - before
    await watcher.close()
    for client in clients { await client.close() }
    let rate = Double(pods) / seconds(created)
    let recorded = RecordedKubernetes.podsPerSecond
    table.add(
      "\(pods) pods created by \(plan.clients) clients", "\(decimal(rate, 0))/s",
      kubernetes: "\(decimal(recorded, 0))/s", isMet: rate >= recorded * 2,
      target: "\(decimal(recorded * 2, 0))/s")
    table.add(
      "\(pods) pods, first create to all Running", seconds(elapsed), "s",
      kubernetes: RecordedKubernetes.thousandPodsSeconds)
    printLine(
      "  \(decimal(seconds(cpu))) s CPU of the API server for \(pods) pods, created to Running")
    return try await runningPods("bare", client) == pods
  }

  // MARK: - Verification

  /// Lists the pods and returns how many are running and ready, or -1 if some are not.
  private func runningPods(_ namespace: String, _ client: APIConnection) async throws -> Int {
    let found = try await client.list("/api/v1/namespaces/\(namespace)/pods")
    let running = found.count { pod in
      pod["status"]?["phase"]?.string == "Running" && pod.hasCondition("Ready")
        && pod["spec"]?["nodeName"]?.string?.isEmpty == false
    }
    printLine(
      "  read back: \(running) of \(found.count) pods in namespace \(namespace) are running")
    return found.count == running ? running : -1
  }

  private func awaitNoPods(_ namespace: String, _ client: APIConnection) async throws {
    try await cluster.control.wait {
      let remaining = try await client.list("/api/v1/namespaces/\(namespace)/pods").count
      return remaining == 0 ? nil : "\(remaining) pods of the Deployment still exist"
    }
  }

  private static func parsed(_ line: Bytes) -> JSONValue {
    // After a parse error, the phase times out and reports that.
    (try? JSONValue(parsing: line)) ?? .null
  }
}
