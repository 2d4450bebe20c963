import Base
import Objects

/// Finds a node on which a pod would fit if some lower-priority pods were evicted.
///
/// It follows Kubernetes' DefaultPreemption, with two differences. Only a system-critical pod may
/// violate a disruption budget. Terminating pods count as already removed, so the search can be
/// repeated at any time, by any scheduler, and returns only the victims that are still needed.
struct Preemption {
  let signature: PodSchedulingSignature
  let filters: NodeFilters
  /// Pods below this priority may be victims.
  var priorityLimit: Int64
  var mayViolateBudgets: Bool

  struct NodeAndVictims {
    let nodeIndex: Int
    /// Sorted with the most important pod first.
    let victims: [AssignedPod]
    let violatedBudgets: Int
    let isForced: Bool
  }

  /// The reason why a pod cannot preempt others. The raw value is shown to users.
  enum Failure: String, Error {
    case notEligible = "not eligible due to preemptionPolicy=Never"
    case notHelpful = "evicting lower-priority pods would not help on any node"
    case budget = "a PodDisruptionBudget protects the lower-priority pods"
  }

  /// The priority of `system-cluster-critical`.
  private static let criticalPriority: Int64 = 2_000_000_000
  /// The search stops after this many candidate nodes.
  private static let choicesMax = 100

  init(for signature: PodSchedulingSignature, _ filters: NodeFilters) {
    (self.signature, self.filters, priorityLimit) = (signature, filters, signature.priority)
    mayViolateBudgets = signature.priority >= Self.criticalPriority
  }

  /// Prefers the nominated node if preemption works there. `earlierVictims` are the victims that
  /// this plan has chosen for other pods. The search starts at the node index `first`.
  func chooseNodeAndVictims(
    in snapshot: SchedulerSnapshot, from first: Int, earlierVictims: Set<StoreKey>,
    budgets: inout DisruptionBudgetTracker
  ) -> Result<NodeAndVictims, Failure> {
    if let nodeIndex = signature.nominatedNode.flatMap({ snapshot.nodeIndexes[$0] }),
      case .success(let choice) = selectVictims(
        at: nodeIndex, in: snapshot, earlierVictims, &budgets)
    {
      return .success(choice)
    }
    var (choices, failure) = ([NodeAndVictims](), Failure.notHelpful)
    for offset in snapshot.nodes.indices where choices.count < Self.choicesMax {
      let nodeIndex = (first + offset) % snapshot.nodes.count
      guard snapshot.nodes[nodeIndex].assignedPods.contains(where: { $0.priority < priorityLimit })
      else { continue }
      switch selectVictims(at: nodeIndex, in: snapshot, earlierVictims, &budgets) {
      case .success(let choice): choices.append(choice)
      case .failure(.budget): failure = .budget
      case .failure: break
      }
    }
    let best = choices.min { $0.cost.lexicographicallyPrecedes($1.cost) }
    return best.map(Result.success) ?? .failure(failure)
  }

  /// Removes all lower-priority pods, and then adds back as many as possible: first those that a
  /// budget protects, then the more important ones.
  private func selectVictims(
    at nodeIndex: Int, in snapshot: SchedulerSnapshot, _ earlierVictims: Set<StoreKey>,
    _ budgets: inout DisruptionBudgetTracker
  ) -> Result<NodeAndVictims, Failure> {
    let node = snapshot.nodes[nodeIndex]
    guard NodePropertyFilters.firstFailure(of: signature.requirements, by: node) == nil else {
      return .failure(.notHelpful)
    }
    var (trial, lowerPriority) = (PreemptionSimulation(filters, on: node), [AssignedPod]())
    for assigned in node.assignedPods where !assigned.node.isEmpty {
      let isRemoved =
        assigned.podClass.state == .terminating || earlierVictims.contains(assigned.pod.key)
      guard isRemoved || assigned.priority < priorityLimit else { continue }
      trial.remove(assigned)
      if !isRemoved { lowerPriority.append(assigned) }
    }
    // As in Kubernetes, this also fails for a pod with required affinity to one of the removed
    // pods.
    guard trial.fits else { return .failure(.notHelpful) }
    lowerPriority.sort(by: Self.isMoreImportant)
    let protected = budgets.budgetViolatingPodKeys(among: lowerPriority.reversed().map(\.pod))
    var victims: [AssignedPod] = []
    for isProtected in [true, false] {
      for assigned in lowerPriority where protected.contains(assigned.pod.key) == isProtected {
        trial.add(assigned)
        if trial.fits { continue }
        trial.remove(assigned)
        victims.append(assigned)
      }
    }
    let violations = budgets.budgetViolatingPodKeys(among: victims.map(\.pod)).count
    guard violations == 0 || mayViolateBudgets else { return .failure(.budget) }
    victims.sort(by: Self.isMoreImportant)
    return .success(
      NodeAndVictims(
        nodeIndex: nodeIndex, victims: victims, violatedBudgets: violations,
        isForced: mayViolateBudgets))
  }

  private static func isMoreImportant(_ left: AssignedPod, _ right: AssignedPod) -> Bool {
    guard left.priority == right.priority else { return left.priority > right.priority }
    return left.pod.createRevision < right.pod.createRevision
  }
}

extension Preemption.NodeAndVictims {
  /// Kubernetes' order of candidates: the fewest violated budgets, the lowest priority of the first
  /// victim, the fewest victims, the lowest sum of priorities, the newest first victim.
  fileprivate var cost: [Int64] {
    guard let first = victims.first else { return [] }
    let sum = victims.reduce(Int64(0)) { $0 + Int64(Int32(clamping: $1.priority)) }
    return [
      Int64(violatedBudgets), first.priority, Int64(victims.count), sum, -first.pod.createRevision,
    ]
  }
}
