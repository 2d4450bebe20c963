import Base
import JSON
import Objects
import ReconcilerKit

/// Decides which pods of a DaemonSet come and go next.
///
/// Each node is first put in order by itself. The update then takes as many of the nodes with an
/// available, outdated pod as its budget allows beside those that are under way.
struct DaemonRollout {
  var strategy: Strategy
  private let set: RevisedSet
  private let template: DaemonTemplate
  private let census: DaemonCensus
  private let control: PodControl
  private lazy var creationsMax = control.creationsMax
  private var random: PRNG
  private var decision = SetDecision()

  enum Strategy {
    case onDelete
    /// The old pod goes first. At most so many nodes are without an available pod.
    case replace(downMax: Int)
    /// The new pod comes first. At most so many nodes have both.
    case surge(doubledMax: Int)

    init(_ strategy: AppsV1.DaemonSetUpdateStrategy, nodes: Int64) {
      func count(_ value: IntOrString?) -> Int {
        Int(value?.scaled(of: max(1, nodes), rounding: .up) ?? 0)
      }
      let surge = count(strategy.rollingUpdate?.maxSurge)
      self =
        if strategy.type == "OnDelete" {
          .onDelete
        } else if surge > 0 {
          .surge(doubledMax: surge)
        } else {
          .replace(downMax: max(1, count(strategy.rollingUpdate?.maxUnavailable)))
        }
    }
  }

  private typealias Site = DaemonCensus.Site

  init(_ set: RevisedSet, in view: ClusterView, random: PRNG) {
    self.set = set
    self.random = random
    template = DaemonTemplate(of: set.object)
    census = DaemonCensus(set.pods, template: template, in: view)
    control = PodControl(of: set.object)
    strategy = Strategy(AppsV1.DaemonSet(set.object).spec.updateStrategy, nodes: census.desired)
  }

  mutating func decide() -> SetDecision {
    decision.status = census.status(of: set.object)
    for (node, pod) in census.strays {
      delete(pod, provided: [.absent(.object(ObjectKey(.node, name: node)))])
    }
    for site in census.sites { tend(site) }
    switch strategy {
    case .onDelete: break
    case .replace(let downMax): replace(downMax: downMax)
    case .surge(let doubledMax): surge(doubledMax: doubledMax)
    }
    return decision
  }

  // MARK: - One node

  private mutating func tend(_ site: Site) {
    if site.fitness == .unfit {
      for pod in site.pods { delete(pod, provided: [.unchanged(site.node)]) }
    } else if site.fitness == .fit, site.pods.allSatisfy(\.hasEnded) {
      for pod in site.pods.dropLast() { bury(pod, on: site) }
      create(on: site)
    } else {
      for pod in site.pods where pod.hasEnded && !awaitsSuccessor(pod, on: site) {
        bury(pod, on: site)
      }
      if site.pods.count > 1 { thinOut(site.active) }
    }
  }

  /// A pod that failed beside the old one of a surge holds the count of failures for the next try.
  private func awaitsSuccessor(_ pod: SetPod, on site: Site) -> Bool {
    guard case .surge = strategy, site.fitness == .fit, pod.isUpdated else { return false }
    return pod.object === site.lastEnded?.object && !site.active.contains(where: \.isUpdated)
  }

  /// Leaves one pod, or during a surge a ready old one beside a new one that is not yet available.
  private mutating func thinOut(_ pods: [SetPod]) {
    guard var kept = pods.first(where: \.isReady) ?? pods.first else { return }
    var bridge: SetPod?
    if case .surge = strategy, let new = pods.first(where: \.isUpdated) {
      kept = new
      if !new.isAvailable { bridge = pods.first { !$0.isUpdated && $0.isReady } }
    }
    for pod in pods where pod.object !== kept.object && pod.object !== bridge?.object {
      delete(pod, provided: [.unchanged(kept.object)])
    }
  }

  // MARK: - The update

  /// The nodes whose one active pod has an earlier template.
  private var outdated: [(site: Site, pod: SetPod)] {
    census.sites.compactMap { site in
      guard site.fitness != .unfit, site.pods.contains(where: { !$0.isUpdated }) else { return nil }
      let active = site.active
      return active.count == 1 && !active[0].isUpdated ? (site, active[0]) : nil
    }
  }

  /// An unavailable pod serves nobody, so it goes without waiting for the budget.
  private mutating func replace(downMax: Int) {
    let down = census.sites.count { $0.fitness != .unfit && !$0.pods.contains(where: \.isHealthy) }
    let outdated = outdated.map(\.pod)
    for pod in outdated where !pod.isAvailable { delete(pod) }
    for pod in outdated.filter(\.isAvailable).prefix(max(0, downMax - down)) { delete(pod) }
  }

  /// An unavailable pod gets its successor without waiting for the budget.
  private mutating func surge(doubledMax: Int) {
    let outdated = outdated.filter { $0.site.fitness == .fit }
    let urgent = outdated.filter { !$0.pod.isAvailable }
    let doubled = urgent.count + census.sites.count { $0.pods.count > 1 && $0.active.count > 1 }
    for (site, _) in urgent
      + outdated.filter(\.pod.isAvailable).prefix(max(0, doubledMax - doubled))
    {
      create(on: site)
    }
  }

  // MARK: - Steps

  /// The node's last ended pod stays until this one exists, because the back-off is read from it.
  private mutating func create(on site: Site) {
    let backoff = site.lastEnded.map { DaemonBackoff(after: $0, now: set.now) }
    if let wait = backoff?.wait, wait > .zero { return decision.waits.append(wait) }
    guard decision.steps.count < creationsMax else { return }
    let pod = template.pod(
      named: ObjectNames.generated("\(set.object.meta.name)-", &random), on: site.node.meta.name,
      revision: set.head, annotations: backoff?.annotations ?? [:])
    var step = control.create(pod)
    step.guards += ([site.node] + site.active.map(\.object)).map(Guard.unchanged)
    decision.steps.append(step)
  }

  private mutating func delete(_ pod: SetPod, provided guards: [Guard] = []) {
    guard !pod.isLeaving else { return }
    var step = control.delete(pod.object)
    step.guards += guards
    decision.steps.append(step)
  }

  private mutating func bury(_ pod: SetPod, on site: Site) {
    let meta = pod.object.meta
    let found = "daemon pod \(meta.namespace)/\(meta.name) on node \(site.node.meta.name)"
    var step = control.delete(pod.object)
    step.event =
      pod.object.pod?.phase == .failed
      ? EventNote(
        regarding: set.object, type: .warning, reason: "FailedDaemonPod",
        message: "Found failed \(found), will try to kill it")
      : EventNote(
        regarding: set.object, reason: "SucceededDaemonPod",
        message: "Found succeeded \(found), will try to delete it")
    decision.steps.append(step)
  }
}
