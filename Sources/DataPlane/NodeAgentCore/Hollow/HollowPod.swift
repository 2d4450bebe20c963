import Base

/// All that a hollow runtime has of one pod: its supervisor, its files and its processes.
struct HollowPod: Sendable {
  var supervision: PodSupervision?
  /// The record as it was saved last.
  var observedState: ObservedPodState?
  /// The containers that the others wait for.
  var runToCompletionContainers: Set<String> = []
  var exitPlan: HollowExitPlan?
  /// Each container's process, from its spawn to its sweep.
  var processes: [String: Process] = [:]
  /// Each container's last end that somebody saw.
  var exitRecords: [String: ExitRecord] = [:]
  /// Each container's attempts in the order in which their programs began.
  var startedAttempts: [String: [Int]] = [:]

  struct Process: Sendable {
    let identity: ProcessIdentity
    let attempt: Int
    let isContainer: Bool
    var stage = Stage.spawning
    /// The time at which its program began; nil until then.
    var startedAt: Instant?
    /// The supervisor that made it was lost.
    var isOrphan = false
  }

  enum Stage: Sendable {
    case spawning, paused, running, dead
  }

  /// A spawn ends with its supervisor, and so does a held process of the host.
  mutating func loseSupervisor() {
    supervision = nil
    for (name, process) in processes {
      let survives = process.stage == .running || process.stage == .paused && process.isContainer
      processes[name]?.isOrphan = true
      if !survives { processes[name]?.stage = .dead }
    }
  }

  mutating func reboot() {
    supervision = nil
    for name in processes.keys { processes[name]?.stage = .dead }
  }

  /// The containers as a new supervisor finds them.
  var recoveredContainers: [String: PodSupervision.RecoveredContainer] {
    var found = processes.mapValues { _ in PodSupervision.RecoveredContainer.needsCleanup }
    for container in observedState?.containers ?? [] {
      let (name, recorded) = (container.name, container.running?.process)
      if let process = processes[name], process.identity == recorded, process.stage != .dead {
        found[name] = .alive
      } else if let exitRecord = exitRecords[name], exitRecord.process == recorded {
        found[name] = .exited(exitRecord.status)
      }
    }
    return found
  }
}
