import Base
import MonitoringCore
import PromQL
import Testing

@Suite struct `The series store` {
  @Test(arguments: UInt64(0)..<5)
  func `queries over stored blocks and in-memory samples match a reference list`(seed: UInt64)
    throws
  {
    var random = PRNG(seed: seed)
    func pick<Item>(_ items: Item...) -> Item { items[random.randomBelow(items.count)] }
    let harness = try SeriesStoreHarness()
    let start = harness.now
    for _ in 0..<900 {
      harness.append(Double(random.randomBelow(1000)), to: ["__name__": "steady"])
      let labels: Labels = [
        "__name__": pick("a", "b"), "x": pick("", "a", "é\n"), "y": pick("", "b"),
      ]
      harness.append(Double(random.randomBelow(1000)) / 8, to: labels)
      harness.advance(seconds: 20)
    }
    #expect(harness.store.blockCount == 2)
    for _ in 0..<50 {
      let matchers = try (0..<pick(1, 2, 3)).map { _ in
        try LabelMatcher(
          pick("__name__", "x", "y", "z"), pick(.equals, .differs, .matches, .matchesNot),
          pick("", "a", "b", "a|", ".+"))
      }
      let first = start + Int64(random.randomBelow(900)) * 20_000
      let times = first...first + Int64(random.randomBelow(600)) * 20_000
      let accepted = harness.appended.filter { labels, _ in
        matchers.allSatisfy { $0.accepts(labels[$0.name]) }
      }
      let expected = accepted.mapValues { $0.filter { times.contains($0.time) } }
      #expect(try harness.snapshot.points(matchers, in: times) == expected.filter { !$1.isEmpty })
      #expect(harness.snapshot.labels(matching: matchers, in: 0 ... .max) == accepted.keys.sorted())
    }
    #expect(try SeriesStoreHarness(files: harness.disk.files).snapshot.points() == harness.appended)
  }

  @Test func `a snapshot does not change while samples are appended`() throws {
    let harness = try SeriesStoreHarness()
    harness.scrape(times: 5, every: 1)
    let (snapshot, before) = (harness.snapshot, harness.appended)
    harness.scrape(times: 300, every: 30)
    #expect(try snapshot.points() == before)
  }

  @Test func `samples are retained for two weeks`() throws {
    let harness = try SeriesStoreHarness()
    harness.scrape(times: 16 * 24, every: 3600)
    let oldest = try #require(try harness.snapshot.points()[["__name__": "a"]]?.first)
    #expect((14 * 24...14 * 24 + 2).contains((harness.now - oldest.time) / 3_600_000))
    #expect(harness.disk.files.count <= 14 * 12 + 2)
  }

  @Test func `the oldest blocks are deleted when the files exceed the size limit`() throws {
    let harness = try SeriesStoreHarness { $0.bytesMax = 4000 }
    harness.scrape(times: 1000, every: 2)
    #expect((3000...4000).contains(harness.disk.usedBytes))
    for (labels, points) in try harness.snapshot.points() {
      #expect(points == harness.appended[labels]?.suffix(points.count).map(\.self))
    }
    #expect(harness.logMessages.contains { $0.text.contains("size limit") })
  }

  @Test func `ended series are removed from memory and free capacity for new series`() throws {
    let harness = try SeriesStoreHarness { $0.seriesMax = 10 }
    for generation in 0..<5 {
      for pod in 0..<10 {
        #expect(harness.append(1, to: ["pod": "\(generation)-\(pod)"]) == .stored)
      }
      #expect(harness.append(1, to: ["pod": "one too many"]) == .tooManySeries)
      harness.advance(seconds: 300)
      #expect(harness.store.writer.seriesCount == 0)
    }
    #expect(try harness.snapshot.points().count == 50)
  }

  @Test func `samples are accepted again soon after the clock is set back`() throws {
    let harness = try SeriesStoreHarness()
    harness.scrape(times: 10, every: 60)
    harness.now -= 300_000
    #expect(harness.append(1, to: ["__name__": "a"]) == .outOfOrder)
    harness.advance(seconds: 2)
    #expect(harness.append(1, to: ["__name__": "a"]) == .stored)
    #expect(
      try harness.snapshot.points()
        == harness.appended.mapValues { $0.sorted { $0.time < $1.time } })
  }
}
