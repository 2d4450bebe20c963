import MonitoringCore
import PromQL
import Testing

@Suite struct `Series after a restart of the monitor` {
  @Test(
    arguments: [
      ("up", [-20, -5], false, true), ("up", [-5, 1], false, false), ("up", [-400], false, false),
      ("up", [-20, -5], true, false), ("job:up:sum", [-5], false, false),
      ("ALERTS", [-5], false, false),
    ] as [(String, [Int64], Bool, Bool)])
  func `only a scraped series that queries still see, and that no scrape continues, has ended`(
    name: String, seconds: [Int64], isStale: Bool, hasEnded: Bool
  ) throws {
    let start: Int64 = 1_000_000
    let samples = seconds.map {
      Sample(time: start + $0 * 1000, value: isStale && $0 == seconds.last ? Sample.staleMarker : 0)
    }
    let series = TimeSeries(labels: ["__name__": name], samples: samples)
    #expect(try [series].seriesEnded(at: start) == (hasEnded ? [series.labels] : []))
  }
}
