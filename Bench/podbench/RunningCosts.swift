import Base
import Benchmark
import Linux

/// Measures the resources that running pods use on their node.
struct RunningCosts {
  let cluster: PodCluster
  let runc: RuncBaseline
  let window: Duration

  /// Each run appends one byte to the file, so that the runs can be counted.
  private static let probe = ["sh", "-c", "echo >> /probed"]
  private static let idlePercentMax = 2.0
  /// Linux's default limits per user. The second grows with the host's memory.
  private static let inotifyLimits = (instances: 128, watches: 8192)

  /// Measures the node's total CPU time, including that of the probes' commands.
  func measureProbes(pods count: Int) async throws {
    let pods = try await cluster.start(count, probedBy: Self.probe)
    try await cluster.waitForEvents()
    func sample() throws -> (runs: UInt64, cpu: Duration) {
      let runs = try pods.map { try Files.status($0.bundle + "/upper/probed").size }
      return (runs.reduce(0, +), try nodeProcesses().map(Self.cpuWithChildren).reduce(.zero, +))
    }
    let before = try sample()
    try await Task.sleep(for: window)
    let after = try sample()
    try await cluster.remove(pods)
    let runs = Int(after.runs - before.runs)
    guard runs > 0 else { throw BenchError.checkFailed("no probe ran") }
    let baseline = try await runc.withBundles(1) { names in
      _ = try await runc.start(names)
      let before = try Self.cpuWithChildren(Machine.processID)
      for _ in 0..<runs { try runc.execute(Self.probe, in: names[0]) }
      return try Self.cpuWithChildren(Machine.processID) - before
    }
    let keelson = after.cpu - before.cpu
    printLine(
      "\n\(runs) exec probes of `\(Self.probe.joined(separator: " "))`, the command included")
    printLine(
      "  \(milliseconds(keelson / runs)) ms of CPU per probe, "
        + "compared with \(milliseconds(baseline / runs)) ms for runc exec: "
        + "\(decimal(100 * seconds(keelson) / seconds(baseline), 0)) %")
  }

  /// Measures idle pods. `count` includes the pod that runc's bundles are based on, and none is
  /// removed.
  func measureIdle(pods count: Int) async throws {
    _ = try await cluster.start(count - 1)
    try await cluster.waitForEvents()
    let node = try nodeProcesses()
    let all = try ProcessStatus.all().filter { !$0.isZombie }.map(\.pid)
    func cpu(_ pids: [Int32]) throws -> Duration {
      try pids.filter { $0 != Machine.processID }.map(ProcessUsage.exactCPU).reduce(.zero, +)
    }
    let before = (node: try cpu(node), all: try cpu(all))
    try await Task.sleep(for: window)
    let percent = try 100 * ((cpu(node) - before.node) / window)
    let totalPercent = try 100 * ((cpu(all) - before.all) / window)
    printLine("\n\(count) idle pods")
    var table = Table(["", "", "target", ""])
    table.add([
      "CPU of agent, supervisors and pods", "\(decimal(percent)) % of a core",
      "under \(decimal(Self.idlePercentMax, 0)) %", verdict(percent < Self.idlePercentMax),
    ])
    table.add(["CPU including the control plane", "\(decimal(totalPercent)) % of a core"])
    let watches = try all.flatMap(Self.inotifyWatches)
    for (label, used, limit) in [
      ("inotify instances", watches.count, Self.inotifyLimits.instances),
      ("inotify watches", watches.reduce(0, +), Self.inotifyLimits.watches),
    ] {
      table.add([label, "\(used)", "under \(limit)", verdict(used < limit)])
    }
    for row in try await memoryRows(pods: count) { table.add(row) }
    table.show()
  }

  /// Starts as many conmon processes as there are supervisors, so that both share their pages
  /// equally.
  private func memoryRows(pods count: Int) async throws -> [[String]] {
    func row(_ label: String, _ pids: [Int32]) throws -> [String] {
      let sizes = try pids.compactMap(ProcessStatus.read).map {
        try ProcessUsage(label, $0).proportionalBytes
      }
      return ["PSS per pod: \(label)", "\(sizes.reduce(0, +) / UInt64(count) / 1024) KiB"]
    }
    let pods = cluster.directory + "/nodes/n1/pods"
    let supervisors = try Files.list(pods).map { try pid(in: "\(pods)/\($0)/lock") }
    let keelson = [try row("supervisor", supervisors), try row("share of the agent", [agent()])]
    return try await runc.withBundles(count) { names in
      var pairs: [(conmon: Int32, container: Int32)] = []
      for name in names { pairs.append(try await runc.startUnderConmon(name)) }
      let both = pairs.flatMap { [$0.conmon, $0.container] }
      return keelson + [try row("conmon and a pause process (busybox sleep)", both)]
    }
  }

  private func agent() throws -> Int32 { try pid(in: cluster.directory + "/run/n1.pid") }

  /// Returns the agent and all its descendants.
  private func nodeProcesses() throws -> [Int32] {
    let children = Dictionary(grouping: try ProcessStatus.all(), by: \.parent)
    func descendants(of pid: Int32) -> [Int32] {
      [pid] + (children[pid] ?? []).flatMap { descendants(of: $0.pid) }
    }
    return descendants(of: try agent())
  }

  /// Sums utime, stime, cutime and cstime of proc_pid_stat(5), which count hundredths of seconds.
  private static func cpuWithChildren(_ pid: Int32) throws -> Duration {
    do throws(Errno) {
      let afterName = try Files.read("/proc/\(pid)/stat").text.split(separator: ")").last ?? ""
      let times = afterName.split(separator: " ").dropFirst(11).prefix(4).compactMap { Int64($0) }
      return .milliseconds(10 * times.reduce(0, +))
    } catch {
      guard error == .notFound || error == .noProcess else { throw error }
      // The process was a probe, and has just exited.
      return .zero
    }
  }

  /// Returns the number of watches for each inotify instance of a process.
  private static func inotifyWatches(_ pid: Int32) throws -> [Int] {
    try Files.list("/proc/\(pid)/fd").compactMap { number in
      do throws(Errno) {
        guard try Files.linkTarget("/proc/\(pid)/fd/\(number)") == "anon_inode:inotify" else {
          return nil
        }
        let lines = try Files.read("/proc/\(pid)/fdinfo/\(number)").text.split(separator: "\n")
        return lines.count { $0.hasPrefix("inotify ") }
      } catch {
        guard error == .notFound else { throw error }
        return nil
      }
    }
  }
}
