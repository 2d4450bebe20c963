import Benchmark

/// The result of one phase against one cluster.
struct PhaseResult {
  let subject: String
  let workload: StoreBenchWorkload
  let members: Int
  let clients: Int
  let operation: Operation
  let cpuMicroseconds: Double?
  let operationsPerSecond: Double
  let p50Milliseconds: Double
  let p99Milliseconds: Double
  let generatorCores: Double
  let errors: [String: Int]
  let mismatches: [String]

  init(_ subject: BenchTarget, clients: Int, operation: Operation, _ measurement: Measurement) {
    self.subject = subject.name
    workload = subject.workload
    members = subject.endpoints.count
    self.clients = clients
    self.operation = operation
    let count = Double(max(1, measurement.operations))
    cpuMicroseconds = measurement.serverCPUSeconds.map { $0 * 1e6 / count }
    operationsPerSecond = Double(measurement.operations) / max(measurement.seconds, 1e-9)
    let sorted = measurement.latenciesMicroseconds.sorted()
    func quantile(_ share: Double) -> Double {
      guard !sorted.isEmpty else { return 0 }
      return Double(sorted[min(sorted.count - 1, Int(share * Double(sorted.count)))]) / 1000
    }
    p50Milliseconds = quantile(0.5)
    p99Milliseconds = quantile(0.99)
    generatorCores = measurement.generatorCPUSeconds / max(measurement.seconds, 1e-9)
    errors = measurement.errors
    mismatches = measurement.mismatches
  }

  var isClean: Bool { errors.isEmpty && mismatches.isEmpty }

  var line: String {
    var text = columns([
      cpuMicroseconds.map { decimal($0, 1) } ?? "-", decimal(operationsPerSecond, 0),
      decimal(p50Milliseconds, 3), decimal(p99Milliseconds, 3), workload.rawValue,
      operation.rawValue,
      String(clients), String(members), subject,
      "load generator \(decimal(generatorCores, 2)) cores",
    ])
    for (error, count) in errors.sorted(by: { $0.key < $1.key }) {
      text += "\n  error: \(count) x \(error)"
    }
    for mismatch in mismatches { text += "\n  MISMATCH: \(mismatch)" }
    return text
  }
}

/// All results of a run: the medians over the rounds, for etcd and Keelson.
struct StoreBenchReport {
  private var results: [PhaseResult] = []
  private(set) var isClean = true

  mutating func add(_ more: [PhaseResult], round: Int) {
    results += more
    if !more.allSatisfy(\.isClean) { isClean = false }
    if round > 0 || !more.isEmpty { rounds = max(rounds, round + 1) }
  }

  private var rounds = 0

  private struct Row: Hashable {
    let workload: StoreBenchWorkload
    let operation: Operation
    let clients: Int
    let members: Int
  }

  private var rows: [Row] {
    var seen: [Row] = []
    for result in results where result.operation != .verify {
      let row = Row(
        workload: result.workload, operation: result.operation, clients: result.clients,
        members: result.members)
      if !seen.contains(row) { seen.append(row) }
    }
    return seen
  }

  private func median(
    _ row: Row, _ subject: String, _ value: (PhaseResult) -> Double?
  ) -> Double? {
    let values = results.filter {
      $0.subject == subject && $0.operation == row.operation && $0.clients == row.clients
        && $0.members == row.members && $0.workload == row.workload
    }.compactMap(value).sorted()
    guard !values.isEmpty else { return nil }
    let middle = values.count / 2
    return values.count % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2
  }

  private var subjects: [String] {
    results.reduce(into: []) { if !$0.contains($1.subject) { $0.append($1.subject) } }
  }

  var table: String {
    var lines = [
      "", "medians of \(rounds) round(s); CPU is the user and system time of all members",
    ]
    lines.append(
      columns([
        "cpu us/op", "ops/s", "p50 ms", "p99 ms", "workload", "operation", "clients", "members",
        "server",
      ]))
    for row in rows {
      for subject in subjects {
        guard let rate = median(row, subject, \.operationsPerSecond) else { continue }
        let cpu = median(row, subject, \.cpuMicroseconds)
        lines.append(
          columns([
            cpu.map { decimal($0, 1) } ?? "-", decimal(rate, 0),
            decimal(median(row, subject, \.p50Milliseconds) ?? 0, 3),
            decimal(median(row, subject, \.p99Milliseconds) ?? 0, 3), row.workload.rawValue,
            row.operation.rawValue,
            String(row.clients), String(row.members), subject,
          ]))
      }
    }
    return lines.joined(separator: "\n")
  }

  /// Keelson's results, each divided by the best etcd result.
  var ratios: String {
    let others = subjects.filter { $0 != ServerProgram.keelsonName }
    guard !others.isEmpty, others.count < subjects.count else { return "" }
    var lines = ["", "ratio of keelson to the best etcd result"]
    lines.append(
      columns(["cpu", "ops/s", "p50", "p99", "workload", "operation", "clients", "members"]))
    for row in rows {
      func ratio(_ value: (PhaseResult) -> Double?, isHigherBetter: Bool = false) -> String {
        let etcdValues = others.compactMap { median(row, $0, value) }
        guard let keelsonValue = median(row, ServerProgram.keelsonName, value),
          let best = isHigherBetter ? etcdValues.max() : etcdValues.min(), best > 0
        else { return "-" }
        return decimal(keelsonValue / best, 3)
      }
      lines.append(
        columns([
          ratio(\.cpuMicroseconds), ratio(\.operationsPerSecond, isHigherBetter: true),
          ratio(\.p50Milliseconds),
          ratio(\.p99Milliseconds), row.workload.rawValue, row.operation.rawValue,
          String(row.clients),
          String(row.members),
        ]))
    }
    return lines.joined(separator: "\n")
  }
}

/// Formats right-aligned cells of at least ten characters.
func columns(_ cells: [String]) -> String {
  cells.map { String(repeating: " ", count: max(0, 10 - $0.count)) + $0 }.joined(separator: " ")
}
