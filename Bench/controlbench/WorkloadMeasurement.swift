import Base
import Benchmark
import EventLoop
import JSON
import Linux

/// Times one workload on a new cluster, from the first request until a watch shows the expected
/// status. Then it verifies the pods.
struct WorkloadMeasurement {
  private let cluster: APICluster
  private let size: Int
  private let writers: Int
  private let loop: EventLoop
  private let client: APIConnection

  private static let core = "/api/v1/namespaces/default"
  private static let apps = "/apis/apps/v1/namespaces/default"

  /// Waits until the cluster can run pods and is idle.
  init(_ cluster: APICluster, size: Int, writers: Int, loop: EventLoop) async throws {
    self.cluster = cluster
    self.size = size
    self.writers = writers
    self.loop = loop
    try await cluster.awaitNodes(on: loop)
    client = try cluster.connect(on: loop)
    try await wait(for: Self.core + "/serviceaccounts") { _ in true }
    var revision: JSONValue?
    try await cluster.control.wait(interval: .milliseconds(500)) { [client] in
      let list = try await client.send("GET", Self.core + "/pods")
      let earlier = revision
      revision = try JSONValue(parsing: list.body)["metadata"]?["resourceVersion"]
      return revision == earlier ? nil : "the new cluster is still writing to the store"
    }
  }

  /// Returns whether all checks passed.
  func run(_ workload: ControlBenchWorkload) async throws -> Bool {
    printLine("\(size) \(workload.size.meaning); \(cluster.control.plan.nodes) nodes in total")
    switch workload {
    case .statefulSet: return try await statefulSet()
    case .daemonSet: return try await daemonSet()
    case .jobs: return try await jobs()
    case .autoscaler: return try await autoscaler()
    }
  }

  private func statefulSet() async throws -> Bool {
    let path = Self.apps + "/statefulsets"
    try await timed("all ready") {
      try await client.create(path, WorkloadManifests.statefulSet(replicas: size))
      try await wait(for: path, status: "readyReplicas", toBe: size)
    }
    return try await readBack(size, "Running") { $0["metadata"]?["name"] }
  }

  private func daemonSet() async throws -> Bool {
    let path = Self.apps + "/daemonsets"
    try await timed("all ready") {
      try await client.create(path, WorkloadManifests.daemonSet)
      try await wait(for: path, status: "numberReady", toBe: size)
    }
    return try await readBack(size, "Running") { $0["spec"]?["nodeName"] }
  }

  private func jobs() async throws -> Bool {
    let path = "/apis/batch/v1/namespaces/default/jobs"
    try await timed("all complete") {
      try await withThrowingDiscardingTaskGroup { group in
        for first in 0..<writers {
          let writer = try cluster.connect(on: loop)
          let jobs = stride(from: first, to: size, by: writers).map(WorkloadManifests.job)
          group.addTask {
            for job in jobs { try await writer.create(path, job) }
            await writer.close()
          }
        }
      }
      try await wait(for: path, count: size) { $0.hasCondition("Complete") }
    }
    return try await readBack(size, "Succeeded") { $0["metadata"]?["labels"]?["job-name"] }
  }

  /// Usage doubles just after the autoscaler has polled, so this measures its slowest reaction.
  private func autoscaler() async throws -> Bool {
    let path = Self.apps + "/deployments"
    let autoscalers = "/apis/autoscaling/v1/namespaces/default/horizontalpodautoscalers"
    try await client.create(path, WorkloadManifests.deployment(replicas: size))
    try await wait(for: path, status: "readyReplicas", toBe: size)
    try await client.create(autoscalers, WorkloadManifests.autoscaler(replicasMax: 2 * size))
    try await wait(for: autoscalers, status: "currentCPUUtilizationPercentage", toBe: 50)
    let pods = try await client.list(Self.core + "/pods")
    try await timed("replicas doubled") {
      for name in pods.compactMap({ $0["metadata"]?["name"]?.string }) {
        let response = try await client.send(
          "PATCH", "\(Self.core)/pods/\(name)", "application/merge-patch+json",
          body: Bytes(WorkloadManifests.doubledUsage))
        guard response.status == 200 else { throw BenchError.checkFailed(response.body.text) }
      }
      try await wait(for: path, status: "readyReplicas", toBe: 2 * size)
    }
    return try await readBack(2 * size, "Running") { $0["metadata"]?["name"] }
  }

  private func timed(_ label: String, _ body: () async throws -> Void) async throws {
    let before = try cluster.control.servers.usage()
    let start = Machine.now()
    try await body()
    printLine("  \(padded(label, 20)) \(decimal(seconds(Machine.now() - start))) s")
    for (earlier, later) in zip(before, try cluster.control.servers.usage()) {
      printLine(later.line(since: earlier))
    }
  }

  private func wait(for path: String, status field: String, toBe number: Int) async throws {
    try await wait(for: path) { $0["status"]?[field] == .number(JSONNumber(Int64(number))) }
  }

  /// Watches a collection until `count` of its objects are done.
  private func wait(
    for path: String, count: Int = 1, isDone: @escaping @Sendable (JSONValue) -> Bool
  ) async throws {
    let done = Milestone()
    let watcher = try cluster.connect(on: loop)
    await watcher.watch(path + "?watch=1") { line in
      do {
        guard let object = try JSONValue(parsing: line)["object"], isDone(object),
          let name = object["metadata"]?["name"]?.string
        else { return }
        done.record(name, of: count)
      } catch {
        printLine("the watch of \(path) returned invalid JSON: \(error)")
      }
    }
    try await done.wait("of \(count) objects in \(path) reached the expected state", cluster)
    await watcher.close()
  }

  /// Returns whether a new list has exactly `count` pods, all in `phase` and with distinct
  /// `identity` values.
  private func readBack(
    _ count: Int, _ phase: String, identity: (JSONValue) -> JSONValue?
  ) async throws -> Bool {
    let pods = try await client.list(Self.core + "/pods")
    let inPhase = pods.filter { $0["status"]?["phase"]?.string == phase }
    let identities = Set(inPhase.compactMap { identity($0)?.string })
    printLine("  \(padded("read back", 20)) \(identities.count) of \(pods.count) pods: \(phase)")
    return pods.count == count && identities.count == count
  }
}
