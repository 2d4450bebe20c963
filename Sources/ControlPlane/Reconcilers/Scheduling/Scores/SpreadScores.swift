import Objects

/// The PodTopologySpread score: a node scores higher the fewer matching pods its domains have.
struct SpreadScores {
  /// For each constraint, the pod count in each candidate's domain, or nil if it has no domain.
  private var columns: [(counts: [Int64?], domains: Int, maxSkew: Int64)] = []
  /// Whether candidates that lack a label of the pod's own constraints score 0.
  private var requiresLabels = false

  /// The default `maxSkew` values for pods without their own constraints. Nil disables one.
  struct DefaultMaxSkews: Equatable {
    var overNodes: Int64? = 3
    var overZones: Int64? = 5

    static let none = DefaultMaxSkews(overNodes: nil, overZones: nil)
  }

  /// Scores by a pod's own `ScheduleAnyway` constraints.
  init(
    _ spreads: [SpreadConstraintCounts], _ candidates: CandidateNodes, _ snapshot: SchedulerSnapshot
  ) {
    requiresLabels = true
    for spread in spreads where !spread.term.isRequired {
      let domains = candidates.indexes.map {
        snapshot.nodes[$0].topologyDomain(spread.term.topologyKey)
      }
      addConstraint(domains, spread.byDomain, maxSkew: spread.term.maxSkew)
    }
  }

  /// Spreads a pod's siblings over nodes and zones.
  init(
    _ siblingCounts: SchedulerSnapshot.SpreadGroupPodCounts, _ defaults: DefaultMaxSkews,
    _ candidates: CandidateNodes, _ snapshot: SchedulerSnapshot
  ) {
    if let maxSkew = defaults.overNodes {
      columns.append(
        (candidates.indexes.map { siblingCounts.byNode[$0] ?? 0 }, candidates.count, maxSkew))
    }
    if let maxSkew = defaults.overZones {
      addConstraint(
        candidates.indexes.map { snapshot.nodes[$0].zone }, siblingCounts.byZone, maxSkew: maxSkew)
    }
  }

  private mutating func addConstraint(
    _ domains: [String?], _ counts: [String: Int64], maxSkew: Int64
  ) {
    let distinct = Set(domains.lazy.compactMap { $0 }).count
    columns.append((domains.map { $0.map { counts[$0] ?? 0 } }, distinct, maxSkew))
  }

  /// The score of each candidate, or nil if there is no constraint. As in Kubernetes, each pod has
  /// the weight `log(domains + 2)`, and a larger `maxSkew` reduces the differences between nodes.
  var scores: [Int64]? {
    guard let count = columns.first?.counts.count else { return nil }
    var sums = [Double?](repeating: 0, count: count)
    for (counts, domains, maxSkew) in columns {
      let weight = Self.naturalLogarithm(Double(domains + 2))
      for index in sums.indices {
        if let pods = counts[index] {
          sums[index]? += Double(pods) * weight + Double(maxSkew - 1)
        } else if requiresLabels {
          sums[index] = nil
        }
      }
    }
    let rawScores = sums.map { $0.map { Int64($0 + 0.5) } }
    let known = rawScores.lazy.compactMap { $0 }
    let (least, most) = (known.min() ?? 0, known.max() ?? 0)
    return rawScores.map { rawScore in
      guard let rawScore else { return 0 }
      return most == 0
        ? ScoreScale.max : ScoreScale.proportionalScore(most + least - rawScore, of: most)
    }
  }

  /// The natural logarithm, computed with the atanh series because this target does not link libm.
  private static func naturalLogarithm(_ number: Double) -> Double {
    let ratio = (number.significand - 1) / (number.significand + 1)
    var (sum, power) = (0.0, ratio)
    for odd in stride(from: 1.0, to: 20, by: 2) {
      sum += power / odd
      power *= ratio * ratio
    }
    return 2 * sum + Double(number.exponent) * 0.693_147_180_559_945
  }
}
