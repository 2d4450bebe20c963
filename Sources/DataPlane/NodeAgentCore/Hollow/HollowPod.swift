import Base

/// A hollow runtime's state for one pod: its supervisor, its files and its processes.
struct HollowPod: Sendable {
  var supervision: PodSupervisorCore?
  var observedState: ObservedPodState?
  /// The init containers that must complete before the others start.
  var runToCompletionContainers: Set<String> = []
  var exitSettings: HollowContainerExitSettings?
  /// Each container's process, from its spawn until its cleanup.
  var processes: [String: HollowProcess] = [:]
  /// Each container's last observed exit.
  var exitRecords: [String: ExitRecord] = [:]
  /// Each container's attempts, in the order in which their programs started.
  var startedAttempts: [String: [Int]] = [:]

  struct HollowProcess: Sendable {
    let identity: ProcessIdentity
    let attempt: Int
    let isContainer: Bool
    var stage = ProcessStage.spawning
    /// When its program started; nil until then.
    var startedAt: Instant?
    var isOrphan = false
  }

  enum ProcessStage: Sendable {
    case spawning, paused, running, dead
  }

  /// Simulates a killed supervisor. Spawning processes and paused host processes exit with it.
  mutating func simulateSupervisorLoss() {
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

  /// The state of the containers as a new supervisor recovers them.
  var recoveredContainers: [String: PodSupervisorCore.RecoveredContainer] {
    var found = processes.mapValues { _ in PodSupervisorCore.RecoveredContainer.needsCleanup }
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
