import Base
import Benchmark
import Linux

/// Measures the time from a pod's creation to Ready, as a watch sees it.
struct StartTimes {
  let cluster: PodCluster
  let runc: RuncBaseline

  /// The files that the node writes at the end of each stage. Their timestamps add no overhead, but
  /// are only as precise as the kernel's tick of 1 to 4 ms.
  private static let stages = [
    ("pod received by the node agent", "desired"), ("sandbox created", "sandbox/id"),
    ("network attached", "sandbox/completed"), ("token and volumes ready", "orders"),
    ("OCI bundle created", "containers/main/config.json"), ("container state saved", "record"),
  ]
  private static let allowance = Duration.milliseconds(30)

  /// Starts pods sequentially, each when the previous one is Ready.
  func measure(sequential count: Int) async throws {
    printLine("\n\(count) pods started sequentially")
    try await measure(trials: 1, rounds: count, of: 1)
  }

  /// Starts pods concurrently, and repeats that after removing them.
  func measure(concurrent count: Int, trials: Int) async throws {
    printLine("\n\(count) pods started concurrently, \(trials) times")
    try await measure(trials: trials, rounds: 1, of: count)
  }

  /// The speed of a shared machine drifts, so runc is measured before and after each trial. It
  /// never runs at the same time as a trial's pods, whose mounts would slow it down.
  private func measure(trials: Int, rounds: Int, of count: Int) async throws {
    var baseline = try await measureBaseline(rounds: rounds, of: count)
    var pods: [StartedPod] = []
    var ends: [String: [Duration]] = [:]
    for _ in 0..<trials {
      try await cluster.waitForEvents()
      for _ in 0..<rounds { pods += try await start(count, recording: &ends) }
      try await cluster.remove(pods.suffix(rounds * count))
      baseline += try await measureBaseline(rounds: rounds, of: count)
    }
    show(pods, ends, comparedTo: baseline)
  }

  private func start(
    _ count: Int, recording ends: inout [String: [Duration]]
  ) async throws -> [StartedPod] {
    let startTime = try fileClock()
    let pods = try await cluster.start(count)
    for pod in pods {
      for (stage, file) in Self.stages {
        let written = try Files.status("\(pod.directory)/\(file)", followLinks: false)
        ends[stage, default: []].append(.nanoseconds(written.modifiedNanoseconds - startTime))
      }
    }
    return pods
  }

  private func measureBaseline(rounds: Int, of count: Int) async throws -> [Duration] {
    try await cluster.waitForEvents()
    return try await runc.withBundles(rounds * count) { names in
      var times: [Duration] = []
      for round in 0..<rounds {
        times += try await runc.start(Array(names.dropFirst(round * count).prefix(count)))
      }
      return times
    }
  }

  /// Reads the clock that file timestamps use, in nanoseconds.
  private func fileClock() throws -> Int64 {
    let path = cluster.directory + "/clock"
    let now = try Files.open(path, [.write, .create]).status().modifiedNanoseconds
    try Files.remove(path)
    return now
  }

  private func show(
    _ pods: [StartedPod], _ ends: [String: [Duration]], comparedTo baseline: [Duration]
  ) {
    var table = Table(["ms after the create request", "median", "min", "max"])
    func add(_ label: String, _ times: [Duration]) {
      table.add(
        [label] + [median(times), times.min(), times.max()].map { milliseconds($0 ?? .zero) })
    }
    add("bound (watch event)", pods.map(\.bound))
    for (stage, _) in Self.stages { add(stage, ends[stage] ?? []) }
    add("Ready (watch event)", pods.map(\.ready))
    add("baseline: runc create and start", baseline)
    table.show()
    let excess = median(pods.map(\.ready)) - median(baseline)
    printLine(
      "  \(milliseconds(excess)) ms slower than runc; "
        + "target of at most \(Self.allowance.milliseconds) ms: "
        + verdict(excess <= Self.allowance))
  }

  private func median(_ times: [Duration]) -> Duration {
    let sorted = times.sorted()
    return (sorted[(sorted.count - 1) / 2] + sorted[sorted.count / 2]) / 2
  }
}

func milliseconds(_ duration: Duration) -> String { decimal(seconds(duration) * 1e3, 1) }

func verdict(_ isMet: Bool) -> String { isMet ? "met" : "not met" }
