/// The state of a task in Mesos' terms.
struct TaskStatus: Equatable {
  var state: State
  var reason: Reason?
  var message: String?
  var address: String?

  enum State: String {
    case staging = "TASK_STAGING"
    case running = "TASK_RUNNING"
    case finished = "TASK_FINISHED"
    case failed = "TASK_FAILED"
    case killed = "TASK_KILLED"
    case lost = "TASK_LOST"
    case error = "TASK_ERROR"
  }

  enum Reason: String {
    case invalidOffers = "REASON_INVALID_OFFERS"
    case invalidTask = "REASON_TASK_INVALID"
    case launchFailed = "REASON_CONTAINER_LAUNCH_FAILED"
    case memoryLimit = "REASON_CONTAINER_LIMITATION_MEMORY"
    case reconciliation = "REASON_RECONCILIATION"
  }

  var isTerminal: Bool { state != .staging && state != .running }
}
