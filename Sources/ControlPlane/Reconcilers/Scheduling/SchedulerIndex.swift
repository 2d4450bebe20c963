import Base
import Objects
import ReconcilerKit

/// The scheduler keeps this between plans, so that a plan's cost grows with the pods that it
/// places, and not with the cluster.
struct SchedulerIndex: ViewIndex {
  private let scheduler: Scheduler
  private(set) var snapshot: ClusterSnapshot
  private(set) var queue = SchedulingQueue()
  private var search = NodeSearch()
  private var changes = ClusterChanges()
  private var provisioning = ProvisioningBackoff()
  private var deviceBackoff = DeviceBackoff()
  /// Where the last plan held room. A pod may have been parked for lack of just that.
  private var holds: [StoreKey: (resident: AssignedPod, node: String)] = [:]
  /// How often a pod was put through the filters.
  private(set) var attempts = 0

  /// More pods than this are placed in several plans, so that new ones need not wait for all.
  private static let placementsMax = 1000
  /// Asking so many nodes for their verdict takes as long as one placement.
  private static let verdictsPerPlacement = 100

  init(for scheduler: Scheduler, of view: ClusterView) {
    (self.scheduler, snapshot) = (scheduler, ClusterSnapshot(view))
    for pod in view.pods(onNode: "") where scheduler.isWaiting(pod) {
      view.beginProcessing(.key(pod.key))
      queue.replace(nil, by: pod)
      holds[pod.key] = pod.nominatedNode.map { (AssignedPod(pod, standing: .nominated), $0) }
    }
  }

  mutating func follow(old: StoredObject?, new: StoredObject?, in view: ClusterView) {
    snapshot.follow(old: old, new: new, in: view)
    if queue.hasParked { changes.note(old: old, new: new) }
    provisioning.follow(old: old, new: new)
    guard (new ?? old)?.objectKey?.kind == .pod else { return }
    queue.replace(old, by: new.flatMap { scheduler.isWaiting($0) ? $0 : nil })
  }

  mutating func plan(in view: ClusterView, context: inout PlanContext) -> Plan {
    for resident in snapshot.removeDeletedUnreadablePods(in: view) {
      changes.noteDeparture(of: resident, from: resident.node)
    }
    queue.wake(by: changes, in: snapshot)
    changes = ClusterChanges()
    var plan = Plan(order: .independent)
    var round = SchedulingRound(view, scheduler.configuration.profiles, context)
    let (turns, beginning) = (turns(in: view), round.mark)
    // They are lent and not copied, so that the round changes them in place.
    swap(&round.snapshot, &snapshot)
    swap(&round.search, &search)
    round.deviceBackoff = deviceBackoff
    take(turns, in: &round, view, into: &plan)
    deviceBackoff = round.deviceBackoff
    view.beginProcessing(.everything)
    let held = round.holds
    round.undo(to: beginning)
    swap(&round.snapshot, &snapshot)
    swap(&round.search, &search)
    context = round.context
    renew(held, in: view)
    if !changes.isEmpty { plan.lookAgain = .zero }
    queue.tell(
      in: &plan, stepsMax: 2 * Self.placementsMax, held: Set(holds.keys), now: context.now)
    return plan == Plan(order: .independent) ? .nothing : plan
  }

  private func turns(in view: ClusterView) -> Heap<Turn> {
    var turns = Heap<Turn>()
    for number in queue.active.sorted() {
      guard let pod = queue.lines[number]?.pods.first else { continue }
      view.beginProcessing(.key(pod.key))
      let packs = scheduler.configuration.profiles[pod.schedulerName]?.resources.packs ?? false
      turns.insert(Turn(line: number, first: pod, packs: packs, snapshot, view))
    }
    return turns
  }

  /// The nominated pods that get a turn, the highest priority first.
  private var nominees: [StoredObject] {
    let pods = queue.active.sorted().flatMap { number -> [StoredObject] in
      if case .alike(let applicant)? = queue.lines[number]?.name, applicant.nominatedNode == nil {
        return []
      }
      return (queue.lines[number]?.pods ?? []).filter { $0.nominatedNode != nil }
    }
    return pods.sorted { $0.pod?.priority ?? 0 > $1.pod?.priority ?? 0 }
  }

  private mutating func take(
    _ first: Heap<Turn>, in round: inout SchedulingRound, _ view: ClusterView, into plan: inout Plan
  ) {
    var (turns, verdicts) = (first, 0)
    let nominees = nominees
    var unreserved = nominees[...]
    defer { for pod in nominees { round.endReservation(of: pod.key) } }
    while let turn = turns.popFirst(), let line = queue.lines[turn.line] {
      guard plan.steps.count + verdicts / Self.verdictsPerPlacement < Self.placementsMax else {
        return plan.lookAgain = .zero
      }
      while let pod = unreserved.first, pod.pod?.priority ?? 0 >= turn.priority {
        round.reserve(for: pod)
        unreserved.removeFirst()
      }
      var pods = [line.pods[turn.position]]
      if let delay = round.deviceBackoff.delay(of: pods[0].meta.namespace, now: round.context.now),
        line.pods.contains(where: { $0.pod?.resourceClaims.isEmpty == false })
      {
        plan.lookAgain = min(plan.lookAgain ?? delay, delay)
        continue
      }
      var refusal: SchedulingVerdict?
      var steps: [Step] = []
      attempts += 1
      switch line.name {
      case .alike(let applicant):
        let placement = round.place(pods[0], as: applicant)
        steps = round.steps(for: pods[0], placement)
        if case .nowhere(let verdict) = placement {
          refusal = verdict
        } else if turn.position + 1 < line.pods.count {
          turns.insert(turn.advanced(to: line.pods[turn.position + 1]))
        }
      case .group:
        pods = line.pods
        guard
          let group = pods.compactMap({ PodGroup($0.meta) }).max(by: { $0.minimum < $1.minimum })
        else { continue }
        switch round.place(pods, of: group) {
        case .steps(let found): steps = found
        case .nowhere(let verdict): refusal = verdict
        }
      }
      if let revision = pods.compactMap(Self.revisionAwaited).max(), view.reached < revision {
        plan.awaits = max(plan.awaits ?? 0, revision)
      } else if let refusal {
        queue.park(turn.line, because: refusal)
        verdicts += round.snapshot.nodes.count
      } else if let delay = pods.compactMap({ provisioning.delay(of: $0, now: round.context.now) })
        .max()
      {
        plan.lookAgain = min(plan.lookAgain ?? delay, delay)
      } else {
        plan.steps += steps
      }
    }
  }

  /// Each collection has a watch of its own. The claims, volumes and classes that came before a
  /// pod must be known when it is placed, and the budgets that came before its nomination must be
  /// known when others are evicted for it.
  private static func revisionAwaited(for pod: StoredObject) -> Int64? {
    if pod.nominatedNode != nil { return pod.modRevision }
    return pod.hasClaims ? pod.createRevision : nil
  }

  /// Room that was held, and is now neither held nor taken, is free again. A pod for which room is
  /// newly held counts as a neighbour from now on.
  private mutating func renew(_ held: [SchedulingRound.Hold], in view: ClusterView) {
    let former = holds
    holds = [:]
    for hold in held {
      holds[hold.resident.pod.key] = (hold.resident, snapshot.nodes[hold.place].name)
    }
    guard queue.hasParked else { return }
    for (key, hold) in holds where former[key]?.node != hold.node {
      changes.noteArrival(of: hold.resident)
    }
    for (key, hold) in former {
      guard holds[key]?.node != hold.node, AssignedPod(bound: view[key])?.node != hold.node else {
        continue
      }
      changes.noteDeparture(of: hold.resident, from: hold.node)
    }
  }
}
