import Base
import Benchmark
import EtcdAPI
import EventLoop
import Linux
import Objects
import ReconcilerKit
import StoreClient

/// Measures the scheduler in a large cluster, from a pod's creation to its bind in the store. The
/// pods also run on their hollow nodes, using the same processors.
struct ScaleMeasurement: Sendable {
  private let control: ControlPlane
  private let loop: EventLoop
  private let client: StoreClient

  private static let podsPerSecond = 500
  private static let writers = 64

  init(_ control: ControlPlane, loop: EventLoop) throws {
    (self.control, self.loop) = (control, loop)
    client = try StoreClient(endpoints: control.endpoints, loop: loop)
  }

  /// Creates 90% of the pods in a burst, and the rest at a steady rate. Returns whether all are
  /// running at the end.
  func run(pods: Int) async throws -> Bool {
    try await control.awaitNodes(client)
    printLine("\(pods) pods on \(control.plan.nodes) hollow nodes")
    let before = try control.servers.usage()
    let steady = pods / 10
    let burst = try await schedule(pods - steady, in: "burst", interval: .zero)
    printLine(
      "  burst          \(Int(Double(pods - steady) / seconds(burst.all))) pods/s "
        + "created and bound"
    )
    try await awaitRunning(pods - steady)
    let paced = try await schedule(steady, in: "steady", interval: .seconds(1) / Self.podsPerSecond)
    let waits = [50, 99].map { decimal(1000 * seconds(paced.waits[steady * $0 / 100]), 0) }
    printLine(
      "  \(Self.podsPerSecond) pods/s     created to bound: p50 \(waits[0]) ms, p99 \(waits[1]) ms")
    try await awaitRunning(pods)
    printLine("  read back      \(pods) pods are running")
    for (earlier, later) in zip(before, try control.servers.usage()) {
      printLine(later.line(since: earlier))
    }
    return true
  }

  /// Returns the time until the last pod was bound, and each pod's latency in ascending order. A
  /// latency starts when the pod was due, so that a slow creation counts too.
  private func schedule(
    _ count: Int, in namespace: String, interval: Duration
  ) async throws -> (all: Duration, waits: [Duration]) {
    var writer = try ObjectWriter(control, loop: loop)
    let revision = try await writer.write(
      .create(.namespace, try BenchObjects.namespace(namespace)))
    try await writer.load(namespace: namespace)
    let (watch, start) = (BindWatch(namespace: namespace, loop: loop), Machine.now())
    try await withThrowingTaskGroup(of: Void.self) { [writer] group in
      group.addTask { try await watch.follow(client, from: revision, until: count) }
      group.addTask {
        try await Task.sleep(for: control.plan.timeout)
        throw BenchError.timedOut(
          "\(await watch.times.count) pods are bound", log: control.servers.directory)
      }
      for first in 0..<Self.writers {
        group.addTask {
          for number in stride(from: first, to: count, by: Self.writers) {
            let delay = (start + interval * number) - Machine.now()
            if delay > .zero { try await Task.sleep(for: delay) }
            try await writer.write(.create(.pod, try BenchObjects.pod(number, in: namespace)))
          }
        }
      }
      for _ in 0...Self.writers { try await group.next() }
      group.cancelAll()
    }
    let times = await watch.times
    let waits = (0..<count).compactMap { number in
      times["pod-\(number)"].map { $0 - (start + interval * number) }
    }
    return ((times.values.max() ?? start) - start, waits.sorted())
  }

  /// Polls all pods, infrequently because that also loads the store.
  private func awaitRunning(_ count: Int) async throws {
    try await control.wait(interval: .seconds(5)) {
      let phase = Bytes(#""phase":"Running""#)
      let all = RangeRequest(key: "/registry/pods/", rangeEnd: "/registry/pods0")
      let running = try await client.range(all).kvs.count {
        $0.value.contains(phase)
      }
      return running == count ? nil : "\(running) of \(count) pods are running"
    }
  }
}
