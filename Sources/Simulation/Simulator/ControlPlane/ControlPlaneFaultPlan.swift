import Base
import JSON
import ReconcilerKit

/// The parameters of one control plane simulation: its processes, faults and duration.
struct ControlPlaneFaultPlan {
  enum Fault: CaseIterable {
    case killProcess, killBehindWrites, pauseProcess, pauseBehindWrites, stopProcess
    case breakConnections, stallConnections, laggardTakesOver
    case handOver, storeCrash, compaction
    case nodeReboots, agentKilled, agentPaused, nodeSlow, supervisorKilled
  }

  /// The groups of reconcilers that share a process. Each group runs as two replicas.
  var groups: [[String]]
  var nodes: [String]
  let leaseSeconds: Int64
  let actionCount: Int
  /// The maximum random delay between two attempts of the simulated user, in milliseconds.
  let userPause: Int
  var faults: [Fault]
  let pauseBetweenFaults: Int
  var faultTime: Duration
  /// The time allowed to converge after the last fault.
  var convergenceTimeout: Duration
  /// If this is n > 0, a component's process is killed just before its n-th write after each start.
  /// Writes to leader election keys do not count.
  let killBeforeWrite: Int
  /// Whether containers occasionally exit and restart, in which case the cluster never becomes
  /// idle.
  var hasExits: Bool
  /// Whether two quotas count the pods of one namespace. Their limits are never reached.
  let hasQuotas: Bool
  var plantedBug: PlantedBug?

  init(random: inout PRNG, isFaultFree: Bool, hasQuotas: Bool) {
    self.hasQuotas = hasQuotas
    nodes = (0..<(2 + random.randomBelow(2))).map { "n\($0 + 1)" }
    let splits: [[[String]]] = [
      [["controller-manager"], ["scheduler"]],
      [["controller-manager", "scheduler"]],
      [["deployment"], ["replicaset"], ["others"], ["scheduler"]],
    ]
    groups = random.pick(splits)
    leaseSeconds = random.oneIn(2) ? 10 : 4
    actionCount = 4 + random.randomBelow(6)
    userPause = random.pick([200, 800, 2_500])
    let faultKindCount = 1 + random.randomBelow(4)
    // Select these faults more often, because interrupting a leader between the writes of one
    // reconciliation finds the most bugs.
    let kinds = Fault.allCases + [.pauseBehindWrites, .pauseBehindWrites, .killBehindWrites]
    let chosen = (0..<faultKindCount).map { _ in random.pick(kinds) }
    faults = isFaultFree ? [] : chosen
    pauseBetweenFaults = 500 + random.randomBelow(5_000)
    let killsEveryIncarnation = random.oneIn(6)
    let writeNumber = 2 + random.randomBelow(6)
    killBeforeWrite = killsEveryIncarnation && !isFaultFree ? writeNumber : 0
    hasExits = random.oneIn(5) && !isFaultFree
    faultTime = .seconds(25 + random.randomBelow(20))
    convergenceTimeout = .seconds(240)
  }
}
