import Base
import PromQL

/// The times at which a target is scraped, in milliseconds since 1970.
///
/// Each target has a fixed place within its interval, which spreads the load.
public struct ScrapeSchedule: Sendable {
  private let interval: Int64
  private let phase: Int64

  /// Phases are multiples of this, so that the process wakes once for several targets.
  private static let granularity: Int64 = 100

  public init(_ target: ScrapeTarget) {
    interval = target.settings.interval.milliseconds
    let name = "\(target.source) \(target.labels.pairs.map(\.value).joined(separator: " "))"
    phase = Int64(CRC32C.checksum(Bytes(name))) % interval / Self.granularity * Self.granularity
  }

  /// A scrape that is no later than this counts as punctual.
  private var tolerance: Int64 { interval / 20 }

  /// A new target is scraped within a second, since its author waits to see it.
  public func first(after now: Int64) -> Int64 { alignedTime(after: now, every: 1000) }

  /// Returns the time of the scrape that follows the one of `last`. Missed ones are left out.
  public func next(after last: Int64, now: Int64) -> Int64 {
    alignedTime(after: min(max(last, now - tolerance), now + tolerance), every: interval)
  }

  /// The samples of a punctual scrape get the planned time, since even steps cost no storage.
  public func sampleTime(planned: Int64, now: Int64) -> Int64 {
    abs(now - planned) <= tolerance ? planned : now
  }

  private func alignedTime(after time: Int64, every step: Int64) -> Int64 {
    ((time - phase) / step + 1) * step + phase
  }
}
