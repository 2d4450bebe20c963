import Base
import Objects

/// A task, from its launch until the framework has acknowledged its terminal status.
///
/// The status is derived from the task's pod. The pod is retained until the acknowledgement, so
/// that the terminal status can be sent again after a restart.
struct MesosTask {
  let id: String
  let podName: String
  let node: String
  let resources: OfferResources
  let placementDeadline: WallTime
  /// The spec of the task's pod while the pod has not been created yet; otherwise nil.
  var launch: TaskSpec?
  var isKillRequested = false
  var status = TaskStatus(state: .staging)
  /// The unacknowledged update. No further update is sent until it is acknowledged.
  var update: PendingStatusUpdate?
  var acknowledged = TaskStatus.State.staging

  struct PendingStatusUpdate {
    let status: TaskStatus
    let uuid: String
    var sendTime: WallTime
  }

  var isComplete: Bool { status.isTerminal && acknowledged == status.state }

  /// Updates the task from the current state of its pod. A terminal status is final.
  mutating func updateFromPod(_ pod: ObservedPod?, now: WallTime) {
    guard !status.isTerminal else { return }
    if let pod {
      launch = nil
      status = pod.taskStatus
    } else if launch == nil {
      return terminate(
        TaskStatus(state: isKillRequested ? .killed : .lost, message: "the task's pod was deleted"))
    }
    if pod?.isBound != true, now >= placementDeadline {
      let message = pod?.unschedulableReason ?? "the task's pod was not scheduled in time"
      terminate(TaskStatus(state: .lost, message: message))
    }
  }

  private mutating func terminate(_ last: TaskStatus) {
    status = last
    launch = nil
  }

  /// Returns whether the pod must be deleted now. A pod that failed to start must not start later.
  func shouldDeletePod(_ pod: ObservedPod) -> Bool {
    (isKillRequested || status.isTerminal) && !pod.info.isTerminal && !pod.meta.isBeingDeleted
  }

  /// Returns the update that is to be sent now, for the first time or again.
  mutating func takeDueStatusUpdate(now: WallTime, random: inout PRNG) -> SchedulerEvent? {
    if update == nil, status.state != acknowledged, status.state != .staging {
      let uuid = Base64.encode(Bytes(Hex.zeroPadded(random.next())))
      // Send TASK_RUNNING first for a task that finished before it was seen running, because
      // frameworks count those updates.
      let wasMissed = status.state == .finished && acknowledged == .staging
      update = PendingStatusUpdate(
        status: wasMissed ? TaskStatus(state: .running) : status, uuid: uuid, sendTime: now)
    }
    guard let due = update, due.sendTime <= now else { return nil }
    update?.sendTime = now.adding(seconds: OfferLimits.resendSeconds)
    return .update(task: id, due.status, node: node, uuid: due.uuid)
  }

  mutating func acknowledge(_ uuid: String) {
    guard let sent = update, sent.uuid == uuid else { return }
    acknowledged = sent.status.state
    update = nil
  }
}

extension MesosTask {
  init(_ id: String, launching spec: TaskSpec, on node: String, now: WallTime, random: inout PRNG) {
    self.init(
      id: id, podName: random.uniqueDNSLabel(after: id), node: node, resources: spec.resources,
      placementDeadline: now.adding(seconds: OfferLimits.placementSeconds), launch: spec)
  }

  init?(recovering pod: ObservedPod, now: WallTime) {
    guard let id = pod.meta.annotations[OffersObjectNames.taskAnnotation],
      let node = pod.info.requirements.pinnedNode
    else { return nil }
    self.init(
      id: id, podName: pod.meta.name, node: node, resources: pod.requests,
      placementDeadline: now.adding(seconds: OfferLimits.placementSeconds),
      isKillRequested: pod.meta.isBeingDeleted)
  }
}
