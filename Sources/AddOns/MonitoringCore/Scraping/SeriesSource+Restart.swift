public import PromQL

extension SeriesSource {
  /// Returns the scraped series that were current when the monitor started at `start`, and have no
  /// later sample. Their targets changed during the restart, so no scrape marks them as stale.
  public func seriesEnded(at start: Int64) throws -> [Labels] {
    var ended: [Labels] = []
    let times = start - QueryLimits.lookbackMilliseconds...start + QueryLimits.lookbackMilliseconds
    try forEachSeries(matching: [], in: times) { labels, samples in
      // Rules are evaluated on their own schedule, which may not have come yet.
      let name = labels["__name__"]
      guard !name.contains(":"), !name.hasPrefix("ALERTS") else { return }
      if let last = samples.last, last.time < start, !last.isStale { ended.append(labels) }
    }
    return ended
  }
}
