import Base
import PromQL
import Testing

@testable import MonitoringCore

@Suite struct `Exposition format parsing` {
  private let harness = ScrapeHarness()
  private static let page: Bytes = #"""
    # HELP files Open files,\nand a \\.
    # TYPE files gauge
    files{path="C:\\a \"b\"\n} #",empty="",} 1.5e3

      spaced { a = "é" , b="2" }   -7   1800000000500
    # Any other comment.
    rule:sum +Inf
    """#

  @Test func `labels, values, timestamps and comments are parsed`() throws {
    #expect(harness.scrape(Self.page).failure == nil)
    let files: Labels = ["__name__": "files", "job": "web", "path": "C:\\a \"b\"\n} #"]
    #expect(try harness.series("files")[files]?.map(\.value) == [1500])
    let spaced: Labels = ["__name__": "spaced", "job": "web", "a": "é", "b": "2"]
    #expect(try harness.series("spaced")[spaced]?.map(\.time) == [1_800_000_000_500])
    #expect(try harness.values("rule:sum") == [.infinity])
    #expect(
      harness.scraper.metadata == ["files": .init(type: "gauge", help: "Open files,\nand a \\.")])
  }

  @Test func `a response with a byte order mark and CRLF line endings is parsed`() throws {
    harness.scrape("\u{FEFF}# TYPE a counter\r\na 1\r\n\r\n")
    #expect(try harness.values("a") == [1])
    #expect(harness.scraper.metadata["a"]?.type == "counter")
  }

  @Test func `OpenMetrics timestamps in seconds, exemplars and the EOF marker are parsed`() throws {
    harness.scrape("a_total 1 1800000000.25 # {trace=\"x\"} 0.5\n# EOF\n", isOpenMetrics: true)
    #expect(try harness.series("a_total").values.joined().map(\.time) == [1_800_000_000_250])
    #expect(
      harness.scrape("a_total 1\n", isOpenMetrics: true).failure == .syntax(.missingEnd, line: 1))
  }

  @Test(arguments: [
    ("<html>", ExpositionSyntaxError.metricName), ("1a 1", .metricName), ("a-1", .metricName),
    ("a", .value), ("a 0x10", .value), ("a snan(2)", .value), ("a 1.2.3", .value),
    ("a{b} 1", .labelName), ("a{b=c} 1", .labelValue), (#"a{b="c} 1"#, .labelsEnd),
    (#"a{b="1" c="2"} 1"#, .labelsEnd), (#"a{b="1",b="2"} 1"#, .repeatedLabel),
    ("a 1 1.5", .timestamp), ("a 1 NaN", .timestamp), ("a 1 2 3", .lineEnd),
  ])
  func `an invalid line is reported, and no sample of its scrape is stored`(
    line: String, problem: ExpositionSyntaxError
  )
    throws
  {
    #expect(harness.scrape(Bytes("good 1\n\n\(line)\n")).failure == .syntax(problem, line: 3))
    #expect(try harness.values("good") == [])
  }

  @Test func `decimals are rounded as the standard library rounds them`() {
    var random = PRNG(seed: 1)
    for _ in 0..<5000 {
      let text =
        "\(random.next() >> (30 + random.randomBelow(34))).\(random.randomBelow(10_000_000))"
      #expect(Double(exposed: Array(text.utf8)[...]) == Double(text))
    }
  }

  @Test func `a mutated response is parsed identically with and without a cache`() {
    var random = PRNG(seed: 2)
    let characters = Array("{}\"\\,=# \n.e0".utf8) + [0, 0xFF]
    var readCount = 0
    for _ in 0..<1500 {
      var page = Self.page.array
      for _ in 0...random.randomBelow(3) {
        page[random.randomBelow(page.count)] = characters[random.randomBelow(characters.count)]
      }
      if random.randomBool(Probability(1, in: 4)) {
        page.removeLast(random.randomBelow(page.count))
      }
      let failure = harness.scrape(Bytes(page)).failure
      #expect(failure == ScrapeHarness().scrape(Bytes(page)).failure)
      if failure == nil { readCount += 1 }
    }
    #expect((100..<1400).contains(readCount))
  }
}
