import Base
import Objects

/// Handles a framework's calls. They change only its in-memory state, which the next reconciliation
/// applies to the cluster.
extension Framework {
  mutating func perform(_ action: SchedulerCall.Action, now: WallTime) {
    switch action {
    case .accept(let offers, let tasks, let seconds):
      isIdle = false
      accept(offers, launching: tasks, refuseSeconds: seconds, now: now)
    case .revive:
      isSuppressed = false
      filters = [:]
    case .suppress:
      isSuppressed = true
      offers.removeAll { $0.stage == .reserving }
    case .kill(let task):
      if tasks[task.id] == nil { reconcile(task) }
      tasks[task.id]?.isKillRequested = true
    case .acknowledge(let task, let uuid):
      tasks[task]?.acknowledge(uuid)
      if tasks[task]?.isComplete == true { tasks[task] = nil }
    case .reconcile(let named):
      let requested = named.isEmpty ? tasks.keys.sorted().map { TaskReference(id: $0) } : named
      for task in requested { reconcile(task) }
    case .request: break
    }
  }

  /// Declines an offer. The framework is not offered the same resources again for at least a
  /// second, so that other frameworks get offers.
  mutating func decline(_ offer: Offer, seconds: Int64, now: WallTime) {
    filters[offer.node] = (offer.resources, now.adding(seconds: max(seconds, 1)))
  }

  private mutating func accept(
    _ ids: [String], launching requested: [TaskInfo], refuseSeconds: Int64, now: WallTime
  ) {
    let named = Set(ids)
    let isAccepted = { (offer: Offer) in
      named.contains(offer.id) && offer.stage == .open && now < offer.expiry
    }
    let accepted = offers.filter(isAccepted)
    offers.removeAll(where: isAccepted)
    let launched = launch(requested, on: accepted.count == ids.count ? accepted : [], now: now)
    guard let node = launched.first?.node else {
      for offer in accepted { decline(offer, seconds: refuseSeconds, now: now) }
      return
    }
    for var offer in accepted {
      offer.stage = .accepted(tasks: launched.map(\.id))
      offers.append(offer)
    }
    let unused = launched.map(\.resources).reduce(accepted.map(\.resources).reduce(.zero, +), -)
    filters[node] = (unused, now.adding(seconds: refuseSeconds))
  }

  /// Returns the tasks that fit in the offers, and sends the framework an update for each other
  /// task.
  private mutating func launch(_ requested: [TaskInfo], on accepted: [Offer], now: WallTime)
    -> [MesosTask]
  {
    guard let node = accepted.first?.node, accepted.allSatisfy({ $0.node == node }) else {
      let status = TaskStatus(
        state: .lost, reason: .invalidOffers,
        message: "all offers must still be valid and belong to the same agent")
      events += requested.map { .update(task: $0.reference.id, status, node: $0.reference.node) }
      return []
    }
    var remaining = accepted.map(\.resources).reduce(.zero, +)
    var launched: [MesosTask] = []
    for info in requested {
      do {
        let spec = try validate(info, within: remaining, on: node)
        let task = MesosTask(
          info.reference.id, launching: spec, on: node, now: now, random: &random)
        tasks[task.id] = task
        launched.append(task)
        remaining -= task.resources
      } catch {
        let status = TaskStatus(state: .error, reason: .invalidTask, message: error.message)
        events.append(.update(task: info.reference.id, status, node: node))
      }
    }
    return launched
  }

  private func validate(_ task: TaskInfo, within remaining: OfferResources, on node: String)
    throws(SchedulerCallError) -> TaskSpec
  {
    let spec = try task.spec.get()
    guard tasks[task.reference.id] == nil else {
      throw SchedulerCallError("another task of this framework already has this task_id")
    }
    guard task.reference.node ?? node == node else {
      throw SchedulerCallError(
        "the task's agent_id must be \(node), the agent of the accepted offer")
    }
    guard remaining.covers(spec.resources) else {
      throw SchedulerCallError(
        "the task requests more resources (\(spec.resources)) than remain in the offer (\(remaining))"
      )
    }
    guard tasks.count < OfferLimits.tasksMax else {
      throw SchedulerCallError(
        "the framework has reached the limit of \(OfferLimits.tasksMax) tasks; "
          + "terminated tasks count until you acknowledge their status updates")
    }
    return spec
  }

  private mutating func reconcile(_ task: TaskReference) {
    var status = tasks[task.id]?.status ?? TaskStatus(state: .lost, message: "the task is unknown")
    status.reason = .reconciliation
    events.append(.update(task: task.id, status, node: tasks[task.id]?.node ?? task.node))
  }
}
