internal import Base
internal import Linux
internal import Synchronization

/// A thread-safe metric that only increases.
public final class Counter: Sendable {
  private let count = Atomic<UInt64>(0)

  init() {}

  public var value: UInt64 { count.load(ordering: .relaxed) }

  @inline(__always)
  public func increment(by amount: UInt64 = 1) {
    count.wrappingAdd(amount, ordering: .relaxed)
  }
}

/// A thread-safe metric that can increase and decrease.
public final class Gauge: Sendable {
  private let bits = Atomic<UInt64>(0)

  init() {}

  public var value: Double { Double(bitPattern: bits.load(ordering: .relaxed)) }

  public func set(_ value: Double) {
    bits.store(value.bitPattern, ordering: .relaxed)
  }

  public func set(_ value: some BinaryInteger) {
    set(Double(value))
  }
}

/// A thread-safe metric that counts observations in buckets.
public final class Histogram: Sendable {
  /// The upper bounds of the buckets, in ascending order. A final `+Inf` bucket is implicit.
  public let bounds: [Double]
  private let state: Mutex<State>

  struct State: Sendable {
    /// The non-cumulative count of each bucket.
    var counts: [UInt64]
    var sum = 0.0
  }

  /// Exponential bounds in seconds, doubling from a tenth of a millisecond to about 13 seconds.
  public static let secondsBounds = (0..<18).map { 0.0001 * Double(1 << $0) }

  init(bounds: [Double]) {
    precondition(zip(bounds, bounds.dropFirst()).allSatisfy { $0 < $1 }, "bounds ascend")
    self.bounds = bounds
    state = Mutex(State(counts: Array(repeating: 0, count: bounds.count + 1)))
  }

  public func observe(_ value: Double, times: UInt64 = 1) {
    var bucket = 0
    while bucket < bounds.count && value > bounds[bucket] { bucket += 1 }
    state.withLock { state in
      state.counts[bucket] += times
      state.sum += value * Double(times)
    }
  }

  /// Records a duration, in seconds.
  public func observe(_ duration: Duration) {
    observe(Double(duration.nanoseconds) / 1e9)
  }

  var snapshot: State { state.withLock { $0 } }
}

/// The metrics of one process, rendered in the Prometheus text format. Thread-safe.
///
/// Registering the same name and labels again returns the existing metric.
public final class MetricsRegistry: Sendable {
  public typealias Labels = KeyValuePairs<String, String>

  private enum Value: Sendable {
    case counter(Counter)
    case gauge(Gauge)
    case histogram(Histogram)
    /// Evaluated at render time.
    case computedCounter(@Sendable () -> Double)
    case computedGauge(@Sendable () -> Double)

    var type: String {
      switch self {
      case .counter, .computedCounter: "counter"
      case .gauge, .computedGauge: "gauge"
      case .histogram: "histogram"
      }
    }
  }

  private struct MetricFamily: Sendable {
    let help: String
    let type: String
    var samples: [(labels: String, value: Value)] = []
  }

  private let families = Mutex<[String: MetricFamily]>([:])

  public init() {}

  public func counter(_ name: String, help: String, labels: Labels = [:]) -> Counter {
    guard case .counter(let counter) = findOrRegister(name, help, labels, .counter(Counter()))
    else {
      preconditionFailure("\(name) is computed")
    }
    return counter
  }

  public func gauge(_ name: String, help: String, labels: Labels = [:]) -> Gauge {
    guard case .gauge(let gauge) = findOrRegister(name, help, labels, .gauge(Gauge())) else {
      preconditionFailure("\(name) is computed")
    }
    return gauge
  }

  public func histogram(
    _ name: String, help: String, labels: Labels = [:], bounds: [Double] = Histogram.secondsBounds
  ) -> Histogram {
    let value = findOrRegister(name, help, labels, .histogram(Histogram(bounds: bounds)))
    guard case .histogram(let histogram) = value else {
      preconditionFailure("\(name) has one type")
    }
    return histogram
  }

  /// Registers a gauge whose value is computed at render time.
  public func addComputedGauge(
    _ name: String, help: String, labels: Labels = [:], _ value: @escaping @Sendable () -> Double
  ) {
    findOrRegister(name, help, labels, .computedGauge(value))
  }

  public func addComputedCounter(
    _ name: String, help: String, labels: Labels = [:], _ value: @escaping @Sendable () -> Double
  ) {
    findOrRegister(name, help, labels, .computedCounter(value))
  }

  /// Registers the standard Prometheus process metrics for CPU, memory, descriptors and start time.
  public func addProcessMetrics() {
    addComputedCounter(
      "process_cpu_seconds_total", help: "Total user and system CPU time spent in seconds."
    ) { Double(Machine.processCPUTime().nanoseconds) / 1e9 }
    addComputedGauge("process_resident_memory_bytes", help: "Resident memory size in bytes.") {
      (try? Double(ProcessStatus.read(pid: Machine.processID)?.residentBytes ?? 0)) ?? .nan
    }
    addComputedGauge("process_open_fds", help: "Number of open file descriptors.") {
      (try? Double(Files.list("/proc/self/fd").count)) ?? .nan
    }
    addComputedGauge("process_max_fds", help: "Maximum number of open file descriptors.") {
      (try? Double(Machine.openFilesLimit().soft)) ?? .nan
    }
    let start = Double(Machine.wallTime().milliseconds) / 1000
    addComputedGauge(
      "process_start_time_seconds",
      help: "Start time of the process since unix epoch in seconds."
    ) { start }
  }

  /// Returns the existing metric with this name and these labels, or registers and returns `value`.
  @discardableResult
  private func findOrRegister(_ name: String, _ help: String, _ labels: Labels, _ value: Value)
    -> Value
  {
    let text = labels.map { "\($0.key)=\"\(Self.escaped($0.value, escapingQuotes: true))\"" }
      .joined(separator: ",")
    return families.withLock { families in
      var family = families[name] ?? MetricFamily(help: help, type: value.type)
      precondition(family.type == value.type, "\(name) has one type")
      if let known = family.samples.first(where: { $0.labels == text }) { return known.value }
      family.samples.append((text, value))
      families[name] = family
      return value
    }
  }

  /// Renders the Prometheus text exposition format 0.0.4, with families sorted by name.
  public func render() -> String {
    let families = families.withLock { $0 }.sorted { $0.key < $1.key }
    var text = ""
    for (name, family) in families {
      text += "# HELP \(name) \(Self.escaped(family.help, escapingQuotes: false))\n"
      text += "# TYPE \(name) \(family.type)\n"
      for (labels, value) in family.samples { Self.render(name, labels, value, into: &text) }
    }
    return text
  }

  private static func render(
    _ name: String, _ labels: String, _ value: Value, into text: inout String
  ) {
    let braces = labels.isEmpty ? "" : "{\(labels)}"
    switch value {
    case .counter(let counter): text += "\(name)\(braces) \(counter.value)\n"
    case .gauge(let gauge): text += "\(name)\(braces) \(formatNumber(gauge.value))\n"
    case .computedGauge(let compute), .computedCounter(let compute):
      text += "\(name)\(braces) \(formatNumber(compute()))\n"
    case .histogram(let histogram):
      let state = histogram.snapshot
      let prefix = labels.isEmpty ? "" : labels + ","
      var total: UInt64 = 0
      for (bound, count) in zip(histogram.bounds + [.infinity], state.counts) {
        total += count
        text += "\(name)_bucket{\(prefix)le=\"\(formatNumber(bound))\"} \(total)\n"
      }
      text += "\(name)_sum\(braces) \(formatNumber(state.sum))\n"
      text += "\(name)_count\(braces) \(total)\n"
    }
  }

  /// Formats a number as Go does: integers without a fraction, `NaN`, `+Inf`.
  private static func formatNumber(_ value: Double) -> String {
    if value.isNaN { return "NaN" }
    if value.isInfinite { return value < 0 ? "-Inf" : "+Inf" }
    if let integer = Int64(exactly: value), abs(value) < 1e15 { return String(integer) }
    return value.description
  }

  private static func escaped(_ text: String, escapingQuotes: Bool) -> String {
    text.reduce(into: "") { escaped, character in
      switch character {
      case "\"" where escapingQuotes: escaped += "\\\""
      case "\\": escaped += "\\\\"
      case "\n": escaped += "\\n"
      default: escaped.append(character)
      }
    }
  }
}
