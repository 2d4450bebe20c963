import Base
import Benchmark

// Usage: swift build -c release --product keelson && swift run -c release apibench [flags]
//
// Starts a store (`--members`), an API server over HTTPS, a controller manager, a scheduler and
// hollow nodes from the built program, and measures the API server from a client's view. Each
// result is shown with the recorded one of Kubernetes 1.33 (two cores, raised client limits, 10
// fake nodes), which this program does not measure.
//
// Memory is the sum of the processes' proportional set sizes. All run the same executable, so the
// sum of their resident sets, which is also printed, counts it and its libraries once per process.

@main
enum APIBench {
  static func main() {
    runBenchmark("apibench", run)
  }

  /// Nonisolated, so that tasks on the event loop do not inherit the main actor.
  private nonisolated static func run(_ arguments: [String]) throws -> Int32 {
    guard let plan = try BenchPlan(arguments) else { return 0 }
    let cluster = try APICluster("apibench", plan.control, members: plan.members)
    return try cluster.control.measure { loop in
      try await Measurement(plan, cluster, loop: loop).run()
    }
  }
}

/// The command-line options of the benchmark.
struct BenchPlan: Sendable {
  let control: ControlPlanePlan
  let members: Int
  let clients: Int
  let requests: Int
  let definitions: Int

  /// Returns nil for `--help`.
  init?(_ arguments: [String]) throws {
    var flags = FlagSet(command: "apibench")
    flags.declare("members", .integer, default: "3", help: "number of store members")
    flags.declare(
      "clients", .integer, default: "20",
      help: "number of concurrent clients that create pods and read ConfigMaps")
    flags.declare(
      "requests", .integer, default: "1000",
      help: "number of sequential requests in each single-client measurement")
    flags.declare(
      "definitions", .integer, default: "500",
      help: "number of CustomResourceDefinitions to create; 0 skips this measurement")
    ControlPlanePlan.declare(in: &flags, nodes: 10)
    guard let values = try flags.values(arguments) else { return nil }
    members = try values.count("members", minimum: 1)
    clients = try values.count("clients", minimum: 1)
    requests = try values.count("requests", minimum: 10)
    definitions = try values.count("definitions", minimum: 0)
    control = try ControlPlanePlan(values)
  }
}
