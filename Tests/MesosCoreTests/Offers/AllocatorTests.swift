import Base
import Testing

@testable import MesosCore

@Suite struct AllocatorTests {
  private func resources(_ cores: Int, _ gibibytes: Int) -> OfferResources {
    OfferResources(cpuMilli: Int64(cores) * 1000, memoryBytes: Int64(gibibytes) << 30)
  }

  /// Returns each framework's number of tasks, when each launches one for every offer that fits.
  private func fill(_ pool: OfferResources, with requests: [OfferResources]) -> [Int] {
    var candidates = requests.indices.map { OfferAllocator.Candidate(id: "\($0)") }
    var (counts, free) = (requests.map { _ in 0 }, pool)
    while true {
      var allocator = OfferAllocator(pool: pool, candidates: candidates)
      guard let chosen = allocator.chooseFramework(free, on: "n1").flatMap(Int.init) else {
        return counts
      }
      if free.covers(requests[chosen]) {
        free -= requests[chosen]
        candidates[chosen].allocated += requests[chosen]
        counts[chosen] += 1
      } else {
        candidates[chosen].declined["n1"] = free
      }
    }
  }

  @Test func `the example in the DRF paper allocates three tasks and two tasks`() {
    #expect(fill(resources(9, 18), with: [resources(1, 4), resources(3, 1)]) == [3, 2])
  }

  /// Checks the paper's Pareto efficiency and envy-freeness properties for indivisible tasks.
  @Test func `an allocation is Pareto efficient and envy-free up to one task`() {
    for seed in 0..<UInt64(300) {
      var random = PRNG(seed: seed)
      let pool = resources(50 + random.randomBelow(200), 50 + random.randomBelow(400))
      let requests = (0..<2 + random.randomBelow(4)).map { _ in
        resources(1 + random.randomBelow(8), 1 + random.randomBelow(16))
      }
      let counts = fill(pool, with: requests)
      func held(by index: Int, plus more: Int = 0) -> OfferResources {
        repeatElement(requests[index], count: max(counts[index] + more, 0)).reduce(.zero, +)
      }
      let free = requests.indices.reduce(pool) { $0 - held(by: $1) }
      #expect(!requests.contains(where: free.covers), "seed \(seed)")
      for own in requests.indices {
        let better = held(by: own, plus: 1)
        #expect(
          !requests.indices.contains { held(by: $0, plus: -1).covers(better) }, "seed \(seed)")
      }
    }
  }

  @Test func `an outstanding offer counts toward the framework's share`() {
    var allocator = OfferAllocator(
      pool: resources(8, 8), candidates: [.init(id: "a"), .init(id: "b")])
    #expect(["n1", "n2"].map { allocator.chooseFramework(resources(4, 4), on: $0) } == ["a", "b"])
  }

  @Test func `an idle framework gets offers last regardless of its share`() {
    var allocator = OfferAllocator(
      pool: resources(8, 8),
      candidates: [.init(id: "a", isIdle: true), .init(id: "b", allocated: resources(7, 7))])
    #expect(allocator.chooseFramework(resources(1, 1), on: "n1") == "b")
  }

  @Test func `a decline filter does not block a larger offer`() {
    var allocator = OfferAllocator(
      pool: resources(8, 8), candidates: [.init(id: "a", declined: ["n1": resources(2, 2)])])
    #expect(allocator.chooseFramework(resources(2, 1), on: "n1") == nil)
    #expect(allocator.chooseFramework(resources(3, 1), on: "n1") == "a")
  }
}
