import Base
import PromQL

/// The times at which a target is scraped, in milliseconds since 1970.
///
/// Each target has a fixed offset within its interval, which spreads the load.
public struct ScrapeSchedule: Sendable {
  private let interval: Int64
  private let phase: Int64

  /// The granularity of the targets' offsets within their intervals, so that the process wakes once
  /// for several targets.
  private static let granularity: Int64 = 100

  public init(_ target: ScrapeTarget) {
    interval = target.settings.interval.milliseconds
    let name = "\(target.source) \(target.labels.pairs.map(\.value).joined(separator: " "))"
    phase = Int64(CRC32C.checksum(Bytes(name))) % interval / Self.granularity * Self.granularity
  }

  private var tolerance: Int64 { interval / 20 }

  /// The first scrape is within a second, so that a new target appears promptly.
  public func firstScrapeTime(after now: Int64) -> Int64 { alignedTime(after: now, every: 1000) }

  /// Returns the time of the next scrape. Missed scrapes are skipped.
  public func nextScrapeTime(after last: Int64, now: Int64) -> Int64 {
    alignedTime(after: min(max(last, now - tolerance), now + tolerance), every: interval)
  }

  /// Returns the timestamp for a scrape's samples. An on-time scrape gets the planned time, because
  /// evenly spaced timestamps take no space in storage.
  public func sampleTime(planned: Int64, now: Int64) -> Int64 {
    abs(now - planned) <= tolerance ? planned : now
  }

  private func alignedTime(after time: Int64, every step: Int64) -> Int64 {
    ((time - phase) / step + 1) * step + phase
  }
}
