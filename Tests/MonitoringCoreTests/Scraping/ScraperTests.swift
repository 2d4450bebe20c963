import Base
import MonitoringCore
import PromQL
import Testing

@Suite struct `A scraper` {
  @Test func `a series is marked stale once when it disappears, a scrape fails or scraping ends`()
    throws
  {
    let harness = ScrapeHarness()
    for page: Bytes in ["a 1\nb 1", "b 2", "b 3", "b 4\na 4", "?", "?", "a 7"] {
      harness.scrape(page)
    }
    harness.scraper.markAllStale(at: harness.now, into: &harness.store.writer)
    #expect(try harness.values("a") == [1, nil, 4, nil, 7, nil])
    #expect(try harness.values("b") == [1, 2, 3, 4, nil])
    #expect(try harness.values("up") == [1, 1, 1, 1, 0, 0, 1, nil])
    #expect(try harness.values("scrape_samples_scraped") == [2, 1, 1, 2, 0, 0, 1, nil])
  }

  @Test func `a series keeps its identity when the order of its labels changes`() throws {
    let harness = ScrapeHarness()
    harness.scrape(#"a{x="1",y="2"} 1"#)
    harness.scrape(#"a{y="2",x="1"} 2"#)
    #expect(try harness.values("a") == [1, 2])
  }

  @Test func `a label that conflicts with a target label is renamed unless honorLabels is set`()
    throws
  {
    let (plain, honoring) = (ScrapeHarness(), ScrapeHarness { $0.honorsLabels = true })
    for harness in [plain, honoring] { harness.scrape(#"a{job="x",exported_job="y"} 1"#) }
    #expect(
      try plain.series("a").keys.first
        == ["__name__": "a", "job": "web", "exported_job": "y", "exported_exported_job": "x"])
    #expect(
      try honoring.series("a").keys.first == ["__name__": "a", "job": "x", "exported_job": "y"])
  }

  @Test func `the scraper rejects duplicate samples and timestamps far from the current time`()
    throws
  {
    let harness = ScrapeHarness()
    #expect(harness.scrape("a 1\na 2\nb 1 5\nb 2 1900000000000").rejectedCount == 3)
    #expect(try harness.values("a") + harness.values("b") == [1])
    #expect(ScrapeHarness { $0.honorsTimestamps = false }.scrape("b 1 5").rejectedCount == 0)
  }

  @Test func `the sample limit applies after relabeling`() throws {
    var step = try Relabeling(.drop, regex: "go_.*")
    step.sourceLabels = ["__name__"]
    let harness = ScrapeHarness { ($0.samplesMax, $0.metricRelabelings) = (1, [step]) }
    #expect(harness.scrape("a 1\ngo_threads 1").failure == nil)
    #expect(harness.scrape("a 2\ncargo_tons 1").failure == .tooManySamples(limit: 1))
    #expect(try harness.values("a") == [1, nil])
  }

  @Test func `a target is down while the storage has no capacity for its series`() throws {
    let harness = ScrapeHarness(seriesMax: 1)
    #expect(harness.scrape("a 1\nb 1").failure == .tooManySeries(limit: 1))
    #expect(try harness.values("a") + harness.values("up") == [1, 0])
  }

  @Test func `an on-time scrape gets its scheduled time, and a late scrape the actual time`() {
    let harness = ScrapeHarness()
    let schedule = ScrapeSchedule(harness.scraper.target)
    let planned = schedule.firstScrapeTime(after: harness.now)
    let following = [-1, 1001, 3500, -9500].map {
      schedule.nextScrapeTime(after: planned, now: planned + $0)
    }
    #expect(following.map { $0 - planned } == [1000, 1000, 4000, -9000])
    let times = [-1, 50, 51].map { schedule.sampleTime(planned: planned, now: planned + $0) }
    #expect(times.map { $0 - planned } == [0, 0, 51])
  }

  @Test(
    arguments: [
      (.replace, "(.*);(.)b", ["x": "1", "y": "Ab", "z": "1"]),
      (.replace, "1", ["x": "1", "y": "Ab"]),
      (.keep, "1", nil), (.drop, "1;.*", nil), (.keepEqual, "", nil),
      (.lowercase, "", ["x": "1", "y": "Ab", "z": "1;ab"]),
      (.labelDrop, "x", ["y": "Ab"]), (.labelKeep, "x", ["x": "1"]),
    ] as [(Relabeling.Action, String, Labels?)])
  func `a relabeling regex must match the entire value`(
    action: Relabeling.Action, regex: String, result: Labels?
  ) throws {
    var step = try Relabeling(action, regex: regex)
    (step.sourceLabels, step.targetLabel) = (["x", "y"], "z")
    #expect(try (["x": "1", "y": "Ab"] as Labels).relabeled(by: [step]) == result)
  }

  @Test(arguments: [Relabeling.Action.uppercase, .labelMap])
  func `the scraper rejects relabelings that grow the labels exponentially`(
    action: Relabeling.Action
  )
    throws
  {
    let steps = try (0..<64).map { number in
      var step = try Relabeling(action)
      (step.sourceLabels, step.targetLabel) = (["job", "job"], "job")
      step.replacement = "${1}_\(number)"
      return step
    }
    let harness = ScrapeHarness { $0.metricRelabelings = steps }
    #expect(harness.scrape("a 1\n").failure == .syntax(.tooLong, line: 1))
  }

  @Test func `the scraper stores a bounded amount of metadata`() {
    let harness = ScrapeHarness()
    harness.scrape(
      Bytes("# HELP a b\n" + String(repeating: "#\n", count: 30_000) + "# HELP c d\na 1"))
    #expect(Array(harness.scraper.metadata.keys) == ["a"])
  }

  @Test func `a target with very long labels reaches the series limit early`() {
    let (harness, long) = (ScrapeHarness(seriesMax: 20), String(repeating: "x", count: 15_000))
    let failures = (1...3).map { harness.scrape(Bytes("a{b=\"\(long)\($0)\"} 1\n")).failure }
    #expect(failures == [nil, nil, .tooManySeries(limit: 20)])
  }
}
