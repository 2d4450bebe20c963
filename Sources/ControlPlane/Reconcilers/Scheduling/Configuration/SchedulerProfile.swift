/// How pods are placed that ask for one scheduler by its name.
struct SchedulerProfile {
  /// The seed for choosing among nodes with equal scores; nil for a random choice.
  var seed: UInt64?
  /// The weights that differ from Kubernetes' defaults; 0 switches a score off.
  var weights: [ScorePlugin: Int64] = [:]
  var resources = ResourceScores()
  var spreading = SpreadScores.Defaults()
  /// `hardPodAffinityWeight`: how strongly a pod is drawn to those that require pods like it.
  var hardPodAffinityWeight: Int64 = 1
  /// 1...100, or 0 for a share that falls as the cluster grows.
  var percentageOfNodesToScore = 0
  var preempts = true

  /// Fills one node after the other. Balancing and spreading by default would undo that.
  static func packing(by resources: ResourceScores) -> SchedulerProfile {
    SchedulerProfile(weights: [.balancedAllocation: 0], resources: resources, spreading: .none)
  }

  func weight(of plugin: ScorePlugin) -> Int64 { weights[plugin] ?? plugin.defaultWeight }

  /// Returns how many nodes that take a pod are enough to choose from: by default half of 100
  /// nodes down to a tenth of 5,000, but never fewer than 100 (numFeasibleNodesToFind).
  func sampleSize(of nodeCount: Int) -> Int {
    let adaptive = max(5, 50 - nodeCount / 125)
    let percentage = percentageOfNodesToScore == 0 ? adaptive : percentageOfNodesToScore
    return max(100, nodeCount * percentage / 100)
  }
}
