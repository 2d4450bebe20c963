import Base
import Objects
import ReconcilerKit

/// One plan's placements. Each holds room in the snapshot, so that it counts for the next.
struct SchedulingRound {
  var snapshot = ClusterSnapshot()
  var search = NodeSearch()
  var deviceBackoff = DeviceBackoff()
  private(set) var holds: [Hold] = []
  /// The nominated pods whose turn is yet to come, and whose room is kept meanwhile.
  private var reservations: [StoreKey: Int] = [:]
  private let view: ClusterView
  private let profiles: [String: SchedulerProfile]
  var context: PlanContext
  private var volumes: VolumeLedger
  private var devices: DeviceLedger
  var budgets: BudgetLedger
  /// The victims that this plan has chosen.
  private var doomed: Set<StoreKey> = []
  /// Pods alike mostly come in a row, and then need not count their neighbours anew.
  private var last: (applicant: PodSignature, around: Neighbourhood)?

  /// Room that is held for a pod which is not bound yet.
  struct Hold {
    let resident: AssignedPod
    let place: Int
  }

  enum Placement {
    case node(Int, guards: [Guard])
    /// The pod is placed again after these writes of its claims.
    case awaitsClaims([Step])
    /// The verdict is nil where the pod is nominated for that node already.
    case preempting(Preemption.Choice, SchedulingVerdict?)
    case nowhere(SchedulingVerdict)
  }

  /// All that `undo` needs to take placements back.
  struct Mark {
    fileprivate let holds: Int
    fileprivate let volumes: VolumeLedger
    fileprivate let devices: DeviceLedger
    fileprivate let budgets: BudgetLedger
    fileprivate let doomed: Set<StoreKey>
  }

  init(_ view: ClusterView, _ profiles: [String: SchedulerProfile], _ context: PlanContext) {
    (self.view, self.profiles, self.context) = (view, profiles, context)
    (volumes, devices, budgets) = (VolumeLedger(view), DeviceLedger(view), BudgetLedger(view))
  }

  var mark: Mark {
    Mark(holds: holds.count, volumes: volumes, devices: devices, budgets: budgets, doomed: doomed)
  }

  mutating func undo(to mark: Mark) {
    for hold in holds[mark.holds...].reversed() {
      snapshot.remove(hold.resident.pod.key, at: hold.place)
    }
    holds.removeLast(holds.count - mark.holds)
    (volumes, devices) = (mark.volumes, mark.devices)
    (budgets, doomed, last) = (mark.budgets, mark.doomed, nil)
  }

  /// Keeps a nominated pod's room until its own turn, so that no pod before it takes the room that
  /// was made for it. It would have to preempt a second time.
  mutating func reserve(for pod: StoredObject) {
    guard let place = pod.nominatedNode.flatMap({ snapshot.places[$0] }) else { return }
    snapshot.add(AssignedPod(pod, standing: .nominated), at: place)
    (reservations[pod.key], last) = (place, nil)
  }

  mutating func endReservation(of pod: StoreKey) {
    guard let place = reservations.removeValue(forKey: pod) else { return }
    snapshot.remove(pod, at: place)
    last = nil
  }

  /// Filters, scores, and draws among the best; or else looks for victims.
  mutating func place(_ pod: StoredObject, as applicant: PodSignature) -> Placement {
    view.beginProcessing(.key(pod.key))
    endReservation(of: pod.key)
    let placement = decide(pod, applicant)
    if case .preempting(let choice, _) = placement {
      for victim in choice.victims {
        doomed.insert(victim.pod.key)
        budgets.spend(on: victim.pod)
      }
      hold(AssignedPod(pod, standing: .nominated), at: choice.place)
    }
    return placement
  }

  private mutating func decide(_ pod: StoredObject, _ applicant: PodSignature) -> Placement {
    var filters = filters(applicant)
    var plugin = "VolumeBinding"
    let budget = DeviceBudget()
    defer { deviceBackoff.charge(budget.usedReserve, to: pod.meta.namespace, now: context.now) }
    do {
      filters.volumes = try volumes.filter(for: pod)
      plugin = "DynamicResources"
      filters.devices = try devices.filter(for: pod, budget: budget)
    } catch {
      return .nowhere(SchedulingVerdict(error.message, by: plugin, nodes: snapshot.nodes.count))
    }
    let profile = profiles[applicant.scheduler] ?? SchedulerProfile()
    var random =
      profile.seed.map { PRNG(seed: pod.meta.name.utf8.reduce($0) { $0 &* 257 &+ UInt64($1) }) }
      ?? PRNG(seed: context.random.next())
    var found: Int?
    if filters.volumes?.mayCreateLocalVolume == true {
      var strict = filters
      strict.volumes?.requiresLocalSpace = true
      found = search.best(for: applicant, strict, profile, in: snapshot, random: &random)
    }
    found =
      found ?? search.best(for: applicant, filters, profile, in: snapshot, random: &random)
    if let found { return settle(pod, filters, at: found) }
    let releases = filters.devices.map { devices.releases($0, for: pod) } ?? []
    return releases.isEmpty ? makeRoom(applicant, filters, profile) : .awaitsClaims(releases)
  }

  private mutating func settle(_ pod: StoredObject, _ filters: NodeFilters, at place: Int)
    -> Placement
  {
    hold(AssignedPod(pod), at: place)
    var (steps, guards, isReady) = ([Step](), [Guard](), true)
    if let claims = filters.volumes {
      (steps, guards, isReady) = (
        volumes.settle(claims, on: snapshot.nodes[place]), claims.guards, claims.isReady
      )
    }
    if let claims = filters.devices {
      steps += devices.settle(claims, for: pod, on: snapshot.nodes[place])
      if let more = devices.guards(of: claims, for: pod) { guards += more } else { isReady = false }
    }
    return isReady ? .node(place, guards: guards) : .awaitsClaims(steps)
  }

  private mutating func filters(_ applicant: PodSignature) -> NodeFilters {
    let known = last?.applicant == applicant ? last?.around : nil
    let around = known ?? Neighbourhood(of: applicant, in: snapshot)
    last = (applicant, around)
    return NodeFilters(demands: applicant.demands, around: around)
  }

  private mutating func hold(_ resident: AssignedPod, at place: Int) {
    snapshot.add(resident, at: place)
    last?.around.count(resident.cohort, on: snapshot.nodes[place], by: 1)
    holds.append(Hold(resident: resident, place: place))
  }

  private mutating func makeRoom(
    _ applicant: PodSignature, _ filters: NodeFilters, _ profile: SchedulerProfile
  ) -> Placement {
    var preemption = Preemption(for: applicant, filters)
    if context.plantedBug.is(.equalsPreempted) { preemption.priorityLimit += 1 }
    if context.plantedBug.is(.budgetPreempted) { preemption.mayBreakBudgets = true }
    let outranks = snapshot.hasPod(below: preemption.priorityLimit)
    guard profile.preempts, outranks || applicant.nominatedNode != nil, !snapshot.nodes.isEmpty
    else { return .nowhere(SchedulingVerdict(filters, snapshot)) }
    guard applicant.mayPreempt else {
      return .nowhere(SchedulingVerdict(filters, snapshot, preemption: .declined))
    }
    let first = context.random.below(snapshot.nodes.count)
    switch preemption.choose(in: snapshot, from: first, doomed: doomed, budgets: &budgets) {
    case .success(let choice):
      let isNews = snapshot.nodes[choice.place].name != applicant.nominatedNode
      return .preempting(choice, isNews ? SchedulingVerdict(filters, snapshot) : nil)
    case .failure(let failure):
      let note: SchedulingVerdict.PreemptionNote = failure == .budget ? .budget : .useless
      return .nowhere(SchedulingVerdict(filters, snapshot, preemption: note))
    }
  }
}
