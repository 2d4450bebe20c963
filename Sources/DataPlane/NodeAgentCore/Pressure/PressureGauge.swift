import Base

/// Compares a node's stocks with its thresholds over time.
///
///     enough --below a threshold--> crossed --a soft one's period--> a shortage: pods must go
///        ^                             |
///        +---- transition period <-----+ above the threshold and the minimum reclaim
struct PressureGauge: Sendable {
  private let settings: EvictionSettings
  private var crossedSince: [Line: Instant] = [:]
  private var lastFelt: [Pressure: Instant] = [:]
  /// The shortages at the last measurement: hard ones first, and then the most urgent.
  private(set) var shortages: [Shortage] = []

  private struct Line: Hashable {
    let signal: PressureSignal
    let isHard: Bool
  }

  init(_ settings: EvictionSettings) {
    self.settings = settings
  }

  var pressures: Set<Pressure> { Set(lastFelt.keys) }

  mutating func take(_ stocks: [PressureSignal: AvailableResource], now: Instant) {
    lastFelt = lastFelt.filter { now - $0.value < settings.transitionPeriod }
    shortages = []
    for isHard in [true, false] {
      for signal in PressureSignal.allCases {
        compare(stocks[signal], with: Line(signal: signal, isHard: isHard), now: now)
      }
    }
  }

  private mutating func compare(_ stock: AvailableResource?, with line: Line, now: Instant) {
    let (signal, since) = (line.signal, crossedSince.removeValue(forKey: line))
    let thresholds = line.isHard ? settings.hard : settings.soft
    guard let stock, stock.capacity > 0,
      let threshold = thresholds[signal]?.amount(of: stock.capacity)
    else { return }
    let reclaim = since == nil ? nil : settings.minimumReclaim[signal]?.amount(of: stock.capacity)
    guard stock.available - (reclaim ?? 0) < threshold else { return }
    crossedSince[line] = since ?? now
    lastFelt[signal.pressure] = now
    guard line.isHard || now - (since ?? now) >= settings.softPeriods[signal] ?? .zero else {
      return
    }
    let disruption =
      line.isHard
      ? .immediate
      : DisruptionTerms(graceSecondsMax: max(1, settings.podGraceSecondsMax), drains: true)
    shortages.append(
      Shortage(
        signal: signal, threshold: threshold, available: stock.available, disruption: disruption))
  }
}
