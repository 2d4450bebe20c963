import Testing

@testable import MonitoringCore

@Suite struct `Shares of the series limit` {
  func fill(_ shares: inout SeriesCapacityQuota, for owner: String, upTo limit: Int = .max) -> Int {
    var count = 0
    while count < limit, shares.allocate(1, for: owner) { count += 1 }
    return count
  }

  @Test func `one namespace can use most of an unused series limit, but some remains for others`() {
    var shares = SeriesCapacityQuota(capacity: 10_000)
    let counts = ["a", "b", SeriesCapacityQuota.cluster].map { fill(&shares, for: $0) }
    #expect(counts[0] >= 8000 && counts[1] >= 1500 && counts[2] > 0)
    #expect(counts.reduce(0, +) == 10_000)
  }

  @Test func `namespaces keep their series capacity, whichever target is scraped first`() {
    var shares = SeriesCapacityQuota(capacity: 10_000)
    _ = (
      fill(&shares, for: SeriesCapacityQuota.cluster, upTo: 3000),
      fill(&shares, for: "b", upTo: 2000)
    )
    shares = shares.next
    for owner in ["a1", "a2", "a3", "a4", "a5", "a6"] { _ = fill(&shares, for: owner) }
    #expect(fill(&shares, for: SeriesCapacityQuota.cluster) >= 3000)
    #expect(fill(&shares, for: "b") >= 2000)
  }
}
