/// The scheduling settings for the pods that have one `schedulerName`.
struct SchedulerProfile {
  /// The seed for choosing among nodes with equal scores; nil for a random choice.
  var seed: UInt64?
  /// The weights that differ from Kubernetes' defaults. 0 disables a score.
  var weights: [ScorePlugin: Int64] = [:]
  var resources = ResourceScores()
  var spreading = SpreadScores.DefaultMaxSkews()
  /// The score weight for each existing pod whose required affinity matches the pod being
  /// scheduled.
  var hardPodAffinityWeight: Int64 = 1
  /// The percentage of nodes to score: 1...100, or 0 for a percentage that decreases with the
  /// cluster size.
  var percentageOfNodesToScore = 0
  var preempts = true

  /// Returns a bin-packing profile. It disables balancing and default spreading, which would
  /// counteract packing.
  static func binPacking(by resources: ResourceScores) -> SchedulerProfile {
    SchedulerProfile(weights: [.balancedAllocation: 0], resources: resources, spreading: .none)
  }

  func weight(of plugin: ScorePlugin) -> Int64 { weights[plugin] ?? plugin.defaultWeight }

  /// Returns how many feasible nodes to score: by default from half of 100 nodes down to a tenth of
  /// 5,000, but never fewer than 100 (numFeasibleNodesToFind).
  func nodesToScoreCount(of nodeCount: Int) -> Int {
    let adaptive = max(5, 50 - nodeCount / 125)
    let percentage = percentageOfNodesToScore == 0 ? adaptive : percentageOfNodesToScore
    return max(100, nodeCount * percentage / 100)
  }
}
