import Base
import Benchmark

// Usage: swift build -c release --product keelson && swift run -c release controlbench [flags]
//
// Starts a store of three members, a controller manager, a scheduler and hollow nodes from the
// built program, and measures the time from applying pods until all are running. Each time is shown
// with the recorded one of Kubernetes 1.33 (two cores, raised client limits), which this program
// does not measure.
//
// Then each further kind of workload gets a fresh cluster with an API server. To compare
// Keelson with Kubernetes in one run, use Bench/costbench/run.
//
// `--parts planner,scale` measures the scheduler instead, by itself and in a large cluster.

@main
enum ControlBench {
  static func main() {
    runBenchmark("controlbench", run)
  }

  /// Nonisolated, so that tasks on the event loop do not inherit the main actor.
  private nonisolated static func run(_ arguments: [String]) throws -> Int32 {
    guard let plan = try BenchPlan(arguments) else { return 0 }
    var status: Int32 = 0
    for part in plan.parts {
      switch part {
      case .workloads: status |= try measurePods(plan) | measureWorkloads(plan)
      case .planner:
        status |= try PlannerRate.report(nodes: plan.scaleNodes, pods: plan.scalePods) ? 0 : 1
      case .scale: status |= try measureScale(plan)
      }
    }
    return status
  }

  private nonisolated static func measureScale(_ plan: BenchPlan) throws -> Int32 {
    var large = plan.control
    large.nodes = plan.scaleNodes
    let control = try ControlPlane(
      large, directory: try large.makeDirectory("controlbench"), members: 3)
    return try control.measure { loop in
      try await ScaleMeasurement(control, loop: loop).run(pods: plan.scalePods)
    }
  }

  private nonisolated static func measureWorkloads(_ plan: BenchPlan) throws -> Int32 {
    var status: Int32 = 0
    for (workload, size) in plan.workloads where size > 0 {
      var control = plan.control
      if workload == .daemonSet { control.nodes = size }
      let cluster = try APICluster("controlbench", control, members: 3)
      status |= try cluster.control.measure { loop in
        try await WorkloadMeasurement(cluster, size: size, writers: plan.writers, loop: loop)
          .run(workload)
      }
    }
    return status
  }

  private nonisolated static func measurePods(_ plan: BenchPlan) throws -> Int32 {
    guard plan.control.pods + plan.control.replicas > 0 else { return 0 }
    let control = try ControlPlane(
      plan.control, directory: try plan.control.makeDirectory("controlbench"), members: 3)
    return try control.measure { loop in
      try await Measurement(plan, control, loop: loop).run()
    }
  }
}

/// The command-line options of the benchmark.
struct BenchPlan: Sendable {
  enum Part: String {
    case workloads, planner, scale
  }

  let parts: [Part]
  let scaleNodes: Int
  let scalePods: Int
  let control: ControlPlanePlan
  let writers: Int
  let workloads: [(ControlBenchWorkload, size: Int)]

  /// Returns nil for `--help`.
  init?(_ arguments: [String]) throws {
    var flags = FlagSet(command: "controlbench")
    flags.declare(
      "parts", .text, default: "workloads",
      help: "comma-separated benchmarks to run: workloads (pods and controllers), "
        + "planner (the scheduling algorithm only), scale (a large cluster)")
    flags.declare(
      "scale-nodes", .integer, default: "5000",
      help: "number of nodes for --parts planner and --parts scale")
    flags.declare(
      "scale-pods", .integer, default: "50000",
      help: "number of pods for --parts planner and --parts scale")
    flags.declare(
      "writers", .integer, default: "8",
      help: "number of concurrent clients that create pods and Jobs")
    for workload in ControlBenchWorkload.allCases {
      flags.declare(
        workload.rawValue, .integer, default: String(workload.size.usual),
        help: "number of \(workload.size.meaning); 0 skips this measurement")
    }
    ControlPlanePlan.declare(in: &flags, nodes: 20)
    guard let values = try flags.values(arguments) else { return nil }
    parts = try values.text("parts").split(separator: ",").map {
      guard let part = Part(rawValue: String($0)) else {
        throw BenchError.usage("--parts: expected workloads, planner or scale, not \"\($0)\"")
      }
      return part
    }
    scaleNodes = try values.count("scale-nodes", minimum: 1)
    scalePods = try values.count("scale-pods", minimum: 10)
    writers = try values.count("writers", minimum: 1)
    workloads = try ControlBenchWorkload.allCases.map {
      ($0, try values.count($0.rawValue, minimum: 0))
    }
    control = try ControlPlanePlan(values)
  }
}
