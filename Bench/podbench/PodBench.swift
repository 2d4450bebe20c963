import Base
import Benchmark
import EventLoop
import Linux

// Usage: swift build -c release --product keelson && swift run -c release podbench [flags]
//
// Measures real containers on one node of `keelson up`: the time from a pod's creation to Ready,
// the cost of idle pods, and the cost of an exec probe. Each result is shown with that of runc or
// conmon alone, from the same run. It needs root, and runs in its own network, mount and process
// namespaces.

@main
enum PodBench {
  /// The variable that passes the run's directory to the copy of this program inside the
  /// namespaces.
  private static let directoryVariable = "PODBENCH_FOLDER"

  static func main() {
    runBenchmark("podbench", run)
  }

  /// Nonisolated, so that tasks on the event loop do not inherit the main actor.
  private nonisolated static func run(_ arguments: [String]) throws -> Int32 {
    guard let plan = try BenchPlan(arguments) else { return 0 }
    guard let directory = Machine.environmentValue(directoryVariable) else {
      return try runIsolated(plan, arguments)
    }
    let loop = try EventLoop()
    try loop.runBlocking {
      let cluster = try await PodCluster(plan, directory: directory, loop: loop)
      let model = try await cluster.start(1)[0]
      let runc = try RuncBaseline(like: model, in: directory + "/alone")
      let starts = StartTimes(cluster: cluster, runc: runc)
      if plan.sequential > 0 { try await starts.measure(sequential: plan.sequential) }
      if plan.concurrent > 0 {
        try await starts.measure(concurrent: plan.concurrent, trials: plan.rounds)
      }
      let costs = RunningCosts(cluster: cluster, runc: runc, window: plan.window)
      if plan.probed > 0 { try await costs.measureProbes(pods: plan.probed) }
      if plan.idle > 0 { try await costs.measureIdle(pods: plan.idle) }
    }
    return 0
  }

  /// The shell is the namespaces' first process. It reaps orphans, and cleans up also after Ctrl-C.
  private nonisolated static func runIsolated(
    _ plan: BenchPlan, _ arguments: [String]
  ) throws -> Int32 {
    guard Machine.userID == 0 else {
      throw BenchError.usage("running containers requires root; run as root")
    }
    for tool in [Tool.busybox, .conmon, .ip, .nft, .runc, .unshare] { _ = try tool.path() }
    try ServerGroup.checkProgram(plan.keelson)
    let script = """
      trap : INT TERM
      for hidden in /var/log /var/lib; do
        case "$\(directoryVariable)" in $hidden/*) ;; *) mount -t tmpfs private $hidden || exit ;; esac
      done
      \(try Tool.ip.path()) link set lo up && "$@"
      status=$?
      "$0" down --purge --delete-backups --yes --dir "$\(directoryVariable)" > /dev/null &&
        exit $status
      """
    var shell = ProcessSpecification(
      try Tool.unshare.path(),
      ["--net", "--pid", "--mount-proc", "--kill-child", "sh", "-c", script, plan.keelson]
        + [try Machine.executablePath()] + arguments)
    let directory = try ServerGroup.makeDirectory("podbench", in: plan.parent)
    shell.environment = Machine.environment + ["\(directoryVariable)=\(directory)"]
    shell.descriptors = [nil, 1, 2]
    return try Process.spawn(shell).wait().shellCode
  }
}

/// The sizes of a run, from the command line.
struct BenchPlan: Sendable {
  let members: Int
  let sequential: Int
  let concurrent: Int
  let rounds: Int
  let idle: Int
  let probed: Int
  let window: Duration
  let keelson: String
  let parent: String

  /// Returns nil for `--help`.
  init?(_ arguments: [String]) throws {
    var flags = FlagSet(command: "podbench")
    flags.declare("members", .integer, default: "3", help: "number of store members")
    flags.declare(
      "in-a-row", .integer, default: "20",
      help: "number of pods to start sequentially; 0 skips this measurement")
    flags.declare(
      "at-once", .integer, default: "8",
      help: "number of pods to start concurrently; 0 skips this measurement")
    flags.declare(
      "rounds", .integer, default: "30", help: "number of times to repeat the --at-once measurement"
    )
    flags.declare(
      "idle", .integer, default: "110",
      help: "number of idle pods to measure CPU and memory usage with; 0 skips this measurement")
    flags.declare(
      "probed", .integer, default: "10",
      help: "number of pods with an exec probe that runs every second; 0 skips this measurement")
    flags.declare(
      "window", .duration, default: "30s",
      help: "how long to measure the CPU usage of idle pods and of probes")
    flags.declareServers()
    guard let values = try flags.values(arguments) else { return nil }
    members = try values.count("members", minimum: 1)
    sequential = try values.count("in-a-row", minimum: 0)
    concurrent = try values.count("at-once", minimum: 0)
    rounds = try values.count("rounds", minimum: 1)
    idle = try values.count("idle", minimum: 0)
    probed = try values.count("probed", minimum: 0)
    window = values.duration("window")
    // The API server closes a connection that has been idle for two minutes.
    guard window >= .seconds(2), window <= .seconds(60) else {
      throw BenchError.usage("--window: 2s to 1m")
    }
    keelson = try values.keelson()
    parent = values.text("dir")
  }
}
