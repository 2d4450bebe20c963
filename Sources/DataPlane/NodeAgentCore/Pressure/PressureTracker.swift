import Base

/// Compares a node's available resources with its eviction thresholds over time.
///
///     normal --below a threshold--> crossed --a soft one's grace period--> met: evict pods
///        ^                             |
///        +---- transition period <-----+ above the threshold and the minimum reclaim
struct PressureTracker: Sendable {
  private let settings: EvictionSettings
  private var crossedSince: [ThresholdKey: Instant] = [:]
  private var lastObserved: [PressureCondition: Instant] = [:]
  /// The thresholds that were met at the last measurement: hard ones first, and then by urgency.
  private(set) var metThresholds: [MetEvictionThreshold] = []

  private struct ThresholdKey: Hashable {
    let signal: PressureSignal
    let isHard: Bool
  }

  init(_ settings: EvictionSettings) {
    self.settings = settings
  }

  var pressures: Set<PressureCondition> { Set(lastObserved.keys) }

  mutating func update(_ resources: [PressureSignal: AvailableResource], now: Instant) {
    lastObserved = lastObserved.filter { now - $0.value < settings.transitionPeriod }
    metThresholds = []
    for isHard in [true, false] {
      for signal in PressureSignal.allCases {
        evaluateThreshold(
          resources[signal], with: ThresholdKey(signal: signal, isHard: isHard), now: now)
      }
    }
  }

  private mutating func evaluateThreshold(
    _ resource: AvailableResource?, with key: ThresholdKey, now: Instant
  ) {
    let (signal, since) = (key.signal, crossedSince.removeValue(forKey: key))
    let thresholds = key.isHard ? settings.hard : settings.soft
    guard let resource, resource.capacity > 0,
      let threshold = thresholds[signal]?.absoluteAmount(of: resource.capacity)
    else { return }
    let reclaim =
      since == nil ? nil : settings.minimumReclaim[signal]?.absoluteAmount(of: resource.capacity)
    guard resource.available - (reclaim ?? 0) < threshold else { return }
    crossedSince[key] = since ?? now
    lastObserved[signal.pressure] = now
    guard key.isHard || now - (since ?? now) >= settings.softPeriods[signal] ?? .zero else {
      return
    }
    let disruption =
      key.isHard
      ? .immediate
      : EvictionTerminationSettings(
        graceSecondsMax: max(1, settings.podGraceSecondsMax), drains: true)
    metThresholds.append(
      MetEvictionThreshold(
        signal: signal, threshold: threshold, available: resource.available,
        terminationSettings: disruption)
    )
  }
}
