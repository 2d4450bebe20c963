import Base
import Benchmark

/// A table of results, with their targets and the recorded results of Kubernetes.
struct ResultsTable {
  private var table = Table(["", "Keelson", "target", "", "Kubernetes 1.33 (recorded)"])

  mutating func add(
    _ label: String, _ value: String, kubernetes: String, isMet: Bool, target: String
  ) {
    table.add([label, value, target, isMet ? "met" : "not met", kubernetes])
  }

  /// Adds a time, whose target is half of the time of Kubernetes.
  mutating func add(_ label: String, _ time: Double, _ unit: String, kubernetes: Double) {
    add(
      label, "\(decimal(time)) \(unit)", kubernetes: "\(decimal(kubernetes, 1)) \(unit)",
      isMet: time <= kubernetes / 2, target: "\(decimal(kubernetes / 2)) \(unit)")
  }

  mutating func addWithoutTarget(_ label: String, _ value: String) {
    table.add([label, value, "", "", ""])
  }

  func show() { table.show() }
}

func microseconds(_ duration: Duration) -> String {
  "\(Int((seconds(duration) * 1e6).rounded())) us"
}
