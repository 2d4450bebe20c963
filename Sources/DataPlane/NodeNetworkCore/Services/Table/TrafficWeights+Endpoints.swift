public import Base
public import NetworkModel

/// Converts group weights into endpoint weights, for nftables, IPVS and haproxy.
extension TrafficWeights {
  /// The maximum weight that haproxy accepts.
  private static let endpointWeightMax = 256
  /// The target average weight. It keeps rounding differences within a group small.
  private static let averageWeight = 20

  private struct TrafficShare {
    let endpoints: [IPEndpoint]
    /// The fraction of all new connections, greater than 0 and at most 1.
    let fraction: Double
  }

  /// Returns a weight of 1...256 for each endpoint that should get new connections.
  ///
  /// The share of a group without endpoints goes to the other groups. Groups of weight 0 are used
  /// only as a last resort, because any response is better than none.
  public func endpointWeights(over groups: [String?: Set<IPEndpoint>]) -> [IPEndpoint: Int] {
    let shares = shares(of: groups)
    guard shares.count > 1 else {
      let endpoints = shares.first?.endpoints ?? groups.flatMap(\.value)
      return Dictionary(endpoints.map { ($0, 1) }, uniquingKeysWith: max)
    }
    let total = Double(Self.totalWeight(of: shares))
    var weights: [IPEndpoint: Int] = [:]
    for share in shares {
      let sum = max(1, Int((share.fraction * total).rounded()))
      let (baseWeight, extra) = sum.quotientAndRemainder(dividingBy: share.endpoints.count)
      for (index, endpoint) in share.endpoints.prefix(sum).enumerated() {
        weights[endpoint] = index < extra ? baseWeight + 1 : baseWeight
      }
    }
    return weights
  }

  /// Endpoints in no listed group, such as another Deployment's, get a share proportional to their
  /// count.
  private func shares(of groups: [String?: Set<IPEndpoint>]) -> [TrafficShare] {
    let listed = byGroup.sorted(by: <).compactMap { group, weight in
      let endpoints = groups[group]?.sorted() ?? []
      return weight == 0 || endpoints.isEmpty ? nil : (endpoints: endpoints, weight: Double(weight))
    }
    let others = groups.filter { group, _ in group.flatMap { byGroup[$0] } == nil }.flatMap(\.value)
    let count = listed.reduce(others.count) { $0 + $1.endpoints.count }
    let rest = TrafficShare(
      endpoints: others.sorted(), fraction: Double(others.count) / Double(count))
    let sum = listed.reduce(0) { $0 + $1.weight }
    let shares = listed.map {
      TrafficShare(endpoints: $0.endpoints, fraction: (1 - rest.fraction) * $0.weight / sum)
    }
    return others.isEmpty ? shares : shares + [rest]
  }

  /// Returns the sum of the endpoint weights. It is a multiple of 100, which makes integer
  /// percentages exact, and lets Services share nftables rules.
  private static func totalWeight(of shares: [TrafficShare]) -> Int {
    let count = shares.reduce(0) { $0 + $1.endpoints.count }
    let heaviest = shares.map { $0.fraction / Double($0.endpoints.count) }.max() ?? 1
    let hundredsMax = Int(Double(endpointWeightMax) / heaviest) / 100
    return 100 * min((count * averageWeight + 99) / 100, hundredsMax)
  }
}
