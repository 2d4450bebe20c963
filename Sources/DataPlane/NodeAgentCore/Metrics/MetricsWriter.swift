import Base

/// Writes the Prometheus text format 0.0.4, for series that exist only as long as their pods.
struct MetricsWriter {
  private(set) var text = ""

  /// A measured object, and the labels of all its series.
  struct LabeledSubject<Subject> {
    let subject: Subject
    fileprivate let labels: String

    init(_ subject: Subject, _ labels: [String: String] = [:]) {
      self.subject = subject
      let pairs = labels.sorted { $0.key < $1.key }.map { "\($0)=\"\(escapedLabelValue($1))\"" }
      self.labels = pairs.isEmpty ? "" : "{\(pairs.joined(separator: ","))}"
    }
  }

  /// Adds a sample for each subject that has a value. A name that ends in `_total` is a counter.
  mutating func addMetric<Subject, Value: Numeric>(
    _ name: String, _ help: String, of rows: [LabeledSubject<Subject>], _ value: (Subject) -> Value?
  ) {
    let samples = rows.compactMap { row in
      value(row.subject).map { "\(name)\(row.labels) \($0)\n" }
    }
    guard !samples.isEmpty else { return }
    text += "# HELP \(name) \(help)\n"
    text += "# TYPE \(name) \(name.hasSuffix("_total") ? "counter" : "gauge")\n"
    text += samples.joined()
  }

  private static func escapedLabelValue(_ value: String) -> String {
    value.unicodeScalars.reduce(into: "") { text, scalar in
      switch scalar {
      case "\\", "\"": text += "\\\(scalar)"
      case "\n": text += "\\n"
      default: text.unicodeScalars.append(scalar)
      }
    }
  }
}

extension Duration {
  var inSeconds: Double { Double(nanoseconds) / 1e9 }
}
