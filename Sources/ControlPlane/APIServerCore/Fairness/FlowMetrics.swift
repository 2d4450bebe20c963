import Base

/// The flow control metrics of each flow schema, with kube-apiserver's names
/// (apiserver/pkg/util/flowcontrol/metrics).
struct FlowMetrics: Sendable {
  private var rows: [Labels: SchemaMetrics] = [:]

  enum RejectionReason: String, CaseIterable, Sendable {
    case cancelled
    case concurrencyLimit = "concurrency-limit"
    case queueFull = "queue-full"
    case timeOut = "time-out"
  }

  private struct Labels: Hashable, Sendable {
    let schema: String
    let level: String

    init(_ schema: FlowSchema) {
      (self.schema, level) = (schema.name, schema.level)
    }

    var text: String {
      "flow_schema=\(GoStringFormatting.quoted(schema)),priority_level=\(GoStringFormatting.quoted(level))"
    }
  }

  struct SchemaMetrics: Sendable {
    var waiting = 0
    var executing = 0
    var rejected: [RejectionReason: Int] = [:]
    fileprivate var dispatched = 0
    fileprivate var waitSeconds = 0.0
    /// The number of waits in each bucket, not cumulative.
    fileprivate var waits = [Int](repeating: 0, count: FlowMetrics.bounds.count)

    mutating func recordDispatched(after wait: Duration) {
      let seconds = Double(wait.nanoseconds) / 1e9
      executing += 1
      dispatched += 1
      waitSeconds += seconds
      if let bucket = FlowMetrics.bounds.firstIndex(where: { seconds <= $0 }) { waits[bucket] += 1 }
    }
  }

  /// The bucket bounds of the wait histogram, in seconds.
  private static let bounds = [0, 0.005, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30]

  subscript(schema: FlowSchema) -> SchemaMetrics {
    get { rows[Labels(schema)] ?? SchemaMetrics() }
    _modify { yield &rows[Labels(schema), default: SchemaMetrics()] }
  }

  /// Removes the metrics of deleted schemas that have no requests left.
  mutating func retain(only schemas: [FlowSchema]) {
    let retained = Set(schemas.map(Labels.init))
    rows = rows.filter { retained.contains($0) || $1.waiting + $1.executing > 0 }
  }

  /// Returns the metrics in the Prometheus text format, with the nominal seats of each level.
  func render(seats: [(level: String, count: Int)]) -> String {
    let rows = rows.map { (labels: $0.text, row: $1) }.sorted { $0.labels < $1.labels }
    func sampleLines(_ value: (SchemaMetrics) -> Int) -> [String] {
      rows.map { "{\($0)} \(value($1))" }
    }
    let rejections = rows.flatMap { labels, row in
      RejectionReason.allCases.compactMap { reason in
        row.rejected[reason].map { "{\(labels),reason=\"\(reason.rawValue)\"} \($0)" }
      }
    }
    let limits = seats.map { "{priority_level=\(GoStringFormatting.quoted($0))} \($1)" }
    let families: [(name: String, type: String, help: String, lines: [String])] = [
      (
        "current_executing_requests", "gauge", "Number of executing requests.",
        sampleLines(\.executing)
      ), ("current_executing_seats", "gauge", "Number of seats in use.", sampleLines(\.executing)),
      ("current_inqueue_requests", "gauge", "Number of queued requests.", sampleLines(\.waiting)),
      (
        "dispatched_requests_total", "counter", "Number of dispatched requests.",
        sampleLines(\.dispatched)
      ),
      ("nominal_limit_seats", "gauge", "Nominal number of seats of each priority level.", limits),
      ("rejected_requests_total", "counter", "Number of rejected requests.", rejections),
      (
        "request_wait_duration_seconds", "histogram", "Time that requests spent in a queue.",
        rows.flatMap { Self.histogramLines("execute=\"true\",\($0)", $1) }
      ),
    ]
    return families.map { family in
      let name = "apiserver_flowcontrol_" + family.name
      return "# HELP \(name) \(family.help)\n# TYPE \(name) \(family.type)\n"
        + family.lines.map { "\(name)\($0)\n" }.joined()
    }.joined()
  }

  private static func histogramLines(_ labels: String, _ row: SchemaMetrics) -> [String] {
    var lines: [String] = []
    var count = 0
    for (bound, waits) in zip(bounds, row.waits) {
      count += waits
      let text = bound == Double(Int(bound)) ? "\(Int(bound))" : "\(bound)"
      lines.append("_bucket{\(labels),le=\"\(text)\"} \(count)")
    }
    return lines + [
      "_bucket{\(labels),le=\"+Inf\"} \(row.dispatched)", "_sum{\(labels)} \(row.waitSeconds)",
      "_count{\(labels)} \(row.dispatched)",
    ]
  }
}
