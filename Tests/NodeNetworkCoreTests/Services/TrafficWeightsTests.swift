import Base
import NetworkModel
import NodeNetworkCore
import Testing

@Suite struct `Traffic weights` {
  /// Returns the percentage that each group gets, given its number of endpoints.
  private func shares(_ text: String, _ counts: [String?: Int]) throws -> [String?: Double] {
    var last: UInt128 = 0
    let groups = counts.mapValues { count in
      defer { last += UInt128(count) }
      return Set((0..<UInt128(count)).map { IPEndpoint(IPAddress(.v4, bits: last + $0), port: 80) })
    }
    let weights = try #require(TrafficWeights(text)).endpointWeights(over: groups)
    #expect(weights.values.allSatisfy { (1...256).contains($0) })
    let total = Double(weights.values.reduce(0, +))
    return groups.mapValues { Double(100 * $0.compactMap { weights[$0] }.reduce(0, +)) / total }
  }

  @Test func `integer percentages are exact, regardless of the number of pods`() throws {
    var random = PRNG(seed: 1)
    for weight in 0...100 {
      let counts: [String?: Int] = [
        "a": 1 + random.randomBelow(300), "b": 1 + random.randomBelow(10),
      ]
      let found = try shares("track: a=\(100 - weight), b=\(weight)", counts)
      #expect(found == ["a": Double(100 - weight), "b": Double(weight)])
    }
  }

  @Test func `traffic goes to the weighted groups that have endpoints`() throws {
    #expect(try shares("track: a=95, b=5, c=0", ["b": 1, "c": 1]) == ["b": 100, "c": 0])
    #expect(try shares("track: a=100, b=0", ["b": 2]) == ["b": 100])
    #expect(try shares("track: a=100", [:]).isEmpty)
  }

  @Test func `pods in no listed group get a share proportional to their count`() throws {
    let found = try shares("track: a=4, b=1, c=0", ["a": 1, "b": 1, "c": 9, "d": 1, nil: 1])
    #expect(found == ["a": 40, "b": 10, "c": 0, "d": 25, nil: 25])
  }

  @Test(arguments: ["", "a=1", "l:", "l: ,", "l: a", "l: a=101", "l: a=-1", "l: a=1, a=2", ": a=1"])
  func `an invalid annotation is rejected`(text: String) {
    #expect(TrafficWeights(text) == nil)
  }
}
