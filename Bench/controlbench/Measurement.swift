import Base
import Benchmark
import EtcdAPI
import EventLoop
import JSON
import Linux
import Objects
import ReconcilerKit
import StoreClient

/// One run of the benchmark: waits for the nodes, applies objects, watches them, verifies and
/// prints the results.
struct Measurement {
  private let plan: BenchPlan
  private let control: ControlPlane
  private let loop: EventLoop
  private let client: StoreClient

  init(_ plan: BenchPlan, _ control: ControlPlane, loop: EventLoop) throws {
    self.plan = plan
    self.control = control
    self.loop = loop
    client = try StoreClient(endpoints: control.endpoints, loop: loop)
  }

  /// Returns whether all checks passed.
  func run() async throws -> Bool {
    try await control.awaitNodes(client)
    var writer = try ObjectWriter(control, loop: loop)
    for name in ["bare", "rolled"] {
      if try await writer.read(ObjectKey(.namespace, name: name)) == nil {
        try await writer.write(.create(.namespace, try BenchObjects.namespace(name)))
      }
    }
    var hasPassed = true
    if plan.control.pods > 0 {
      try await writer.load(namespace: "bare")
      hasPassed = try await barePods(writer) && hasPassed
    }
    if plan.control.replicas > 0 {
      try await writer.load(namespace: "rolled")
      hasPassed = try await deployment(writer) && hasPassed
    }
    return hasPassed
  }

  // MARK: - Phases

  private func barePods(_ writer: ObjectWriter) async throws -> Bool {
    let writers = try (0..<plan.writers).map { _ in
      // Each writer has its own connection.
      writer.with(try StoreClient(endpoints: control.endpoints, loop: loop))
    }
    let first = try await revision() + 1
    let before = try control.servers.usage()
    let start = Machine.now()
    let tally = PodTally(namespace: "bare", loop: loop)
    var applied = Duration.zero
    let running = try await whileWatching(tally, from: first) {
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (index, writer) in writers.enumerated() {
          let numbers = stride(from: index, to: plan.control.pods, by: plan.writers)
          group.addTask {
            for number in numbers {
              let pod = try BenchObjects.pod(number, in: "bare")
              try await writer.write(.create(.pod, pod))
            }
          }
        }
        try await group.waitForAll()
      }
      applied = Machine.now() - start
      try await tally.wait(forReady: plan.control.pods)
      return Machine.now() - start
    }
    let after = try control.servers.usage()
    let last = try await revision()
    printLine(
      "\(plan.control.pods) bare pods over \(plan.control.nodes) nodes, \(plan.writers) writers")
    printLine("  applied        \(decimal(seconds(applied))) s")
    printLine(
      "  all running    \(decimal(seconds(running))) s   "
        + "(Kubernetes 1.33, 1000 pods: \(RecordedKubernetes.thousandPodsSeconds) s)")
    let count = try await HistoryCount(client, namespace: "bare", first: first, last: last)
    report(count)
    report(before, after)
    return try await readBack("bare", expected: plan.control.pods)
      && count.revisionsMax <= 8 && count.bytesRatios.worst <= 4
  }

  private func deployment(_ writer: ObjectWriter) async throws -> Bool {
    let key = ObjectKey(.deployment, namespace: "rolled", name: "web")
    try await writer.write(
      .create(
        .deployment, try BenchObjects.deployment("web", in: "rolled", replicas: 0)))
    let first = try await revision() + 1
    let before = try control.servers.usage()
    let tally = PodTally(namespace: "rolled", loop: loop)
    let (up, middle, down) = try await whileWatching(tally, from: first) {
      let up = try await scale(key, to: plan.control.replicas, writer, tally)
      let middle = try await revision()
      guard try await readBack("rolled", expected: plan.control.replicas) else {
        throw BenchError.checkFailed("some pods of the Deployment are not running")
      }
      return (up, middle, try await scale(key, to: 0, writer, tally))
    }
    let after = try control.servers.usage()
    printLine("a Deployment with \(plan.control.replicas) replicas on \(plan.control.nodes) nodes")
    printLine(
      "  0 to all ready \(decimal(seconds(up))) s   "
        + "(Kubernetes 1.33, 500 replicas: \(RecordedKubernetes.deploymentUpSeconds) s)")
    printLine(
      "  all to 0       \(decimal(seconds(down))) s   "
        + "(Kubernetes 1.33, 500 replicas: \(RecordedKubernetes.deploymentDownSeconds) s)")
    let count = try await HistoryCount(client, namespace: "rolled", first: first, last: middle)
    report(count)
    report(before, after)
    return try await readBack("rolled", expected: 0)
      && count.revisionsMax <= 8 && count.bytesRatios.worst <= 4
  }

  private func scale(
    _ key: ObjectKey, to replicas: Int, _ writer: ObjectWriter, _ tally: PodTally
  ) async throws -> Duration {
    let start = Machine.now()
    while true {
      guard let object = try await writer.read(key), var spec = object.json["spec"]?.object else {
        throw BenchError.checkFailed("the Deployment no longer exists")
      }
      var desired = object.json
      spec["replicas"] = .number(JSONNumber(Int64(replicas)))
      desired["spec"] = .object(spec)
      do {
        try await writer.write(.update(from: object, to: desired))
        break
      } catch BenchError.checkFailed {
        // The status was updated concurrently, so read the object again.
        continue
      }
    }
    try await tally.wait(forReady: replicas)
    return Machine.now() - start
  }

  /// Runs `body` while the tally watches the pods, within the timeout.
  private func whileWatching<Value: Sendable>(
    _ tally: PodTally, from revision: Int64, _ body: () async throws -> Value
  ) async throws -> Value {
    let follower = Task(executorPreference: loop) { [client] in
      await tally.follow(client, from: revision)
    }
    let watchdog = Task(executorPreference: loop) { [control] in
      do {
        try await Task.sleep(for: control.plan.timeout)
      } catch {
        // The body finished in time.
        return
      }
      await tally.fail(
        BenchError.timedOut(await tally.progressDescription, log: control.servers.directory))
    }
    defer {
      follower.cancel()
      watchdog.cancel()
    }
    return try await body()
  }

  // MARK: - Reading and printing

  private func revision() async throws -> Int64 {
    try await client.range(RangeRequest(key: Bytes("/none"))).header?.revision ?? 0
  }

  /// Lists the pods, and returns whether there are `expected` pods and all are running on nodes.
  private func readBack(_ namespace: String, expected: Int) async throws -> Bool {
    let found = try await client.range(
      RangeRequest(
        key: Bytes("/registry/pods/\(namespace)/"),
        rangeEnd: Bytes("/registry/pods/\(namespace)0")))
    var running = 0
    for entry in found.kvs {
      let info = PodSummary(try JSONValue(parsing: entry.value).object ?? JSONObject())
      if info.phase == .running, !info.node.isEmpty { running += 1 }
    }
    printLine("  read back      \(running) of \(found.kvs.count) pods are running")
    return running == expected && found.kvs.count == expected
  }

  private func report(_ count: HistoryCount) {
    let ratios = count.bytesRatios
    printLine("  per pod        at most \(count.revisionsMax) revisions (limit 8)")
    printLine(
      "  per pod        bytes written: \(decimal(ratios.mean)) times the pod's size "
        + "(\(count.meanFinalBytes) bytes) on average, "
        + "at most \(decimal(ratios.worst)) times (limit 4)")
  }

  private func report(_ before: [ProcessUsage], _ after: [ProcessUsage]) {
    for (earlier, later) in zip(before, after) { printLine(later.line(since: earlier)) }
  }
}

extension ControlPlane {
  /// Waits until every node has a Node object that is ready.
  func awaitNodes(_ client: StoreClient) async throws {
    let expected = plan.nodes
    try await wait(interval: .milliseconds(100 + expected / 2)) {
      do {
        let found = try await client.range(
          RangeRequest(key: Bytes("/registry/nodes/"), rangeEnd: Bytes("/registry/nodes0")))
        let ready = try found.kvs.count { entry in
          NodeSummary(try JSONValue(parsing: entry.value).object ?? JSONObject()).isReady
        }
        return ready == expected ? nil : "\(ready) of \(expected) nodes are ready"
      } catch let error as StoreError {
        return "\(error)"
      }
    }
  }
}
