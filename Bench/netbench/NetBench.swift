import Base
import Benchmark
import Linux

// Usage: swift build -c release --product keelson && swift run -c release netbench [flags]
//
// Measures `keelson proxy` and `keelson dns` on a store of one member, without TLS. It needs root.
// Network policies are measured on a full cluster of `keelson up`, which needs runc and busybox.
// Each part runs in its own network, mount and process namespaces, and third-party tools verify the
// results. If this kernel has no IPVS, that part can run under Debian's kernel:
//
//     Tests/EndToEnd/network/second_kernel.py .build/release/netbench --parts ipvs

@main
enum NetBench {
  /// The variables that pass the part and the directory to the copy of this program inside the
  /// namespaces.
  private static let partVariable = "NETBENCH_PART"
  private static let directoryVariable = "NETBENCH_FOLDER"

  static func main() {
    runBenchmark("netbench", run)
  }

  /// Nonisolated, so that tasks on the event loop do not inherit the main actor.
  private nonisolated static func run(_ arguments: [String]) throws -> Int32 {
    guard let plan = try BenchPlan(arguments) else { return 0 }
    guard Machine.processID == 1, let directory = Machine.environmentValue(directoryVariable),
      let part = Machine.environmentValue(partVariable).flatMap(BenchPlan.Part.init)
    else { return try runIsolated(plan, arguments) }
    let node = try BenchNode(plan, directory: directory)
    switch part {
    case .nftables: try NFTablesCosts(node: node).measure()
    case .ipvs: try IPVSCosts(node: node).measure()
    case .throughput: try Throughput(node: node).measure()
    case .policies: try PolicyCosts(node: node).measure()
    case .dns: try DNSRate(node: node).measure()
    }
    return 0
  }

  /// Runs each part as the first process of new namespaces, so that everything it creates ends with
  /// it.
  private nonisolated static func runIsolated(
    _ plan: BenchPlan, _ arguments: [String]
  ) throws -> Int32 {
    guard Machine.userID == 0 else {
      throw BenchError.usage("creating Linux namespaces requires root; run as root")
    }
    try ServerGroup.checkProgram(plan.keelson)
    for part in plan.parts {
      var copy = ProcessSpecification(
        try Tool.unshare.path(),
        ["--net", "--pid", "--mount-proc", "--kill-child", try Machine.executablePath()] + arguments
      )
      let directory = try ServerGroup.makeDirectory("netbench", in: plan.parent)
      copy.environment =
        Machine.environment + ["\(partVariable)=\(part)", "\(directoryVariable)=\(directory)"]
      copy.descriptors = [nil, 1, 2]
      copy.deathSignal = .kill
      let status = try Process.spawn(copy).wait().shellCode
      guard status == 0 else { return status }
      try Files.removeTree(directory)
    }
    return 0
  }
}

/// The parts and sizes of a run, from the command line.
struct BenchPlan {
  let parts: [Part]
  let services: Int
  let changes: Int
  let seconds: Int
  let keelson: String
  let parent: String

  enum Part: String {
    case nftables, throughput, dns, policies, ipvs
  }

  /// Returns nil for `--help`.
  init?(_ arguments: [String]) throws {
    var flags = FlagSet(command: "netbench")
    flags.declare(
      "parts", .text, default: "nftables,throughput,dns,policies",
      help: "comma-separated benchmarks to run: nftables, throughput, dns, policies, ipvs")
    flags.declare(
      "services", .integer, default: "10000", help: "number of Services, each with five endpoints")
    flags.declare(
      "changes", .integer, default: "500",
      help: "number of sequential endpoint or pod label changes to measure")
    flags.declare(
      "seconds", .integer, default: "3", help: "duration of each iperf3 and dnsperf run, in seconds"
    )
    flags.declareServers()
    guard let values = try flags.values(arguments) else { return nil }
    parts = try values.text("parts").split(separator: ",").map { name in
      guard let part = Part(rawValue: String(name)) else {
        throw BenchError.usage(
          "--parts: expected nftables, throughput, dns, policies or ipvs, not \"\(name)\"")
      }
      return part
    }
    services = try values.count("services", minimum: 10)
    changes = try values.count("changes", minimum: 1)
    seconds = try values.count("seconds", minimum: 1)
    keelson = try values.keelson()
    parent = values.text("dir")
  }
}
