import EventLoop
import Synchronization

/// A set of label pairs, exported as gauges. A pair's gauge is 1 while the pair is in the set, and
/// 0 after it is removed.
final class LabelPairGauges: Sendable {
  private let name: String
  private let help: String
  private let labels: (String, String)
  private let active = Mutex<[Gauge]>([])

  init(_ name: String, help: String, labels: (String, String)) {
    (self.name, self.help, self.labels) = (name, help, labels)
  }

  func setActivePairs(_ elements: [(String, String)], _ registry: MetricsRegistry) {
    let gauges = elements.map {
      registry.gauge(name, help: help, labels: [labels.0: $0.0, labels.1: $0.1])
    }
    active.withLock { active in
      for gauge in active { gauge.set(0) }
      for gauge in gauges { gauge.set(1) }
      active = gauges
    }
  }
}
