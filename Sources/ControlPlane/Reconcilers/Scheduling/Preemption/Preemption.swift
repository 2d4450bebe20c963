import Base
import Objects

/// Finds a node on which a pod would fit if some pods of lower priority went.
///
/// It follows Kubernetes' DefaultPreemption with two differences. Only a system-critical pod may
/// break a disruption budget. And pods that are leaving anyway count as gone, so the question can
/// be asked again at any time, by any scheduler, and names only the victims that are still needed.
struct Preemption {
  let applicant: PodSignature
  let filters: NodeFilters
  /// Pods below this priority may be victims.
  var priorityLimit: Int64
  var mayBreakBudgets: Bool

  struct Choice {
    let place: Int
    /// The most important one comes first.
    let victims: [AssignedPod]
    let brokenBudgets: Int
    let isForced: Bool
  }

  /// Why no room can be made on a node, or on any.
  enum Failure: Error {
    case useless
    case budget
  }

  /// The priority of `system-cluster-critical`.
  private static let criticalPriority: Int64 = 2_000_000_000
  /// So many nodes on which room can be made are enough to choose from.
  private static let choicesMax = 100

  init(for applicant: PodSignature, _ filters: NodeFilters) {
    (self.applicant, self.filters, priorityLimit) = (applicant, filters, applicant.priority)
    mayBreakBudgets = applicant.priority >= Self.criticalPriority
  }

  /// Keeps to the nominated node while room can be made there. `doomed` are the victims that this
  /// plan has chosen for other pods, and the search begins at the place `first`.
  func choose(
    in snapshot: ClusterSnapshot, from first: Int, doomed: Set<StoreKey>,
    budgets: inout BudgetLedger
  ) -> Result<Choice, Failure> {
    if let place = applicant.nominatedNode.flatMap({ snapshot.places[$0] }),
      case .success(let choice) = choice(at: place, in: snapshot, doomed, &budgets)
    {
      return .success(choice)
    }
    var (choices, failure) = ([Choice](), Failure.useless)
    for offset in snapshot.nodes.indices where choices.count < Self.choicesMax {
      let place = (first + offset) % snapshot.nodes.count
      guard snapshot.nodes[place].residents.contains(where: { $0.priority < priorityLimit }) else {
        continue
      }
      switch choice(at: place, in: snapshot, doomed, &budgets) {
      case .success(let choice): choices.append(choice)
      case .failure(.budget): failure = .budget
      case .failure(.useless): break
      }
    }
    let best = choices.min { $0.harm.lexicographicallyPrecedes($1.harm) }
    return best.map(Result.success) ?? .failure(failure)
  }

  /// Takes all lesser pods away, and then gives back as many as possible: first those that a budget
  /// protects, then the more important ones.
  private func choice(
    at place: Int, in snapshot: ClusterSnapshot, _ doomed: Set<StoreKey>,
    _ budgets: inout BudgetLedger
  ) -> Result<Choice, Failure> {
    let node = snapshot.nodes[place]
    guard StandingFilters.refusal(of: applicant.demands, by: node) == nil else {
      return .failure(.useless)
    }
    var (trial, lesser) = (NodeTrial(filters, on: node), [AssignedPod]())
    for resident in node.residents where !resident.node.isEmpty {
      let isGone = resident.cohort.standing == .leaving || doomed.contains(resident.pod.key)
      guard isGone || resident.priority < priorityLimit else { continue }
      trial.remove(resident)
      if !isGone { lesser.append(resident) }
    }
    // This also fails for a pod that must be near one of the lesser pods, as in Kubernetes.
    guard trial.fits else { return .failure(.useless) }
    lesser.sort(by: Self.isMoreImportant)
    let protected = budgets.protected(among: lesser.reversed().map(\.pod))
    var victims: [AssignedPod] = []
    for isProtected in [true, false] {
      for resident in lesser where protected.contains(resident.pod.key) == isProtected {
        trial.add(resident)
        if trial.fits { continue }
        trial.remove(resident)
        victims.append(resident)
      }
    }
    let broken = budgets.protected(among: victims.map(\.pod)).count
    guard broken == 0 || mayBreakBudgets else { return .failure(.budget) }
    victims.sort(by: Self.isMoreImportant)
    return .success(
      Choice(place: place, victims: victims, brokenBudgets: broken, isForced: mayBreakBudgets))
  }

  /// A higher priority is more important, and then a longer life.
  private static func isMoreImportant(_ left: AssignedPod, _ right: AssignedPod) -> Bool {
    guard left.priority == right.priority else { return left.priority > right.priority }
    return left.pod.createRevision < right.pod.createRevision
  }
}

extension Preemption.Choice {
  /// Kubernetes' order of nodes: the fewest broken budgets, the lowest priority of the first
  /// victim, the fewest victims, the lowest sum of their priorities, the youngest first victim.
  fileprivate var harm: [Int64] {
    guard let first = victims.first else { return [] }
    let sum = victims.reduce(Int64(0)) { $0 + Int64(Int32(clamping: $1.priority)) }
    return [
      Int64(brokenBudgets), first.priority, Int64(victims.count), sum, -first.pod.createRevision,
    ]
  }
}
