import Benchmark

// Usage: swift run -c release storebench [flags]
//
// Alternately starts the installed etcd and `keelson store serve` on the same disk, loads both with
// the same generator, and prints the server CPU time per operation first.

@main
enum StoreBench {
  static func main() {
    runBenchmark("storebench", run)
  }

  /// Nonisolated, so that tasks on the event loop do not inherit the main actor.
  private nonisolated static func run(_ arguments: [String]) throws -> Int32 {
    guard let plan = try BenchPlan(arguments) else { return 0 }
    let status = plan.parts.contains(.load) ? try measure(plan) : 0
    if plan.parts.contains(.large) { try measureLarge(plan) }
    return status
  }

  private nonisolated static func measureLarge(_ plan: BenchPlan) throws {
    let columns = try plan.servers.map { try LargeStore.measure($0, plan: plan) }
    var table = Table(["one member, \(plan.keyCount) keys"] + plan.servers.map(\.name))
    for (index, row) in (columns.first ?? []).enumerated() {
      table.add([row.what] + columns.map { $0[index].figure })
    }
    table.show()
  }

  private nonisolated static func measure(_ plan: BenchPlan) throws -> Int32 {
    var report = StoreBenchReport()
    if !plan.endpoints.isEmpty {
      report.add(try plan.measureEndpoints(), round: 0)
    } else {
      for round in 0..<plan.rounds {
        for members in plan.members {
          // Alternate the order, so that drift in the machine's speed affects both equally.
          let servers = round % 2 == 0 ? plan.servers : plan.servers.reversed()
          for workload in plan.workloads {
            for server in servers {
              report.add(try plan.measure(server, members: members, workload), round: round)
            }
          }
        }
      }
    }
    printLine(report.table)
    printLine(report.ratios)
    return report.isClean ? 0 : 1
  }
}
