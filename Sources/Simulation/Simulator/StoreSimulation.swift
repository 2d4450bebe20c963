import Base
import KVStore
import StoreServerCore
import Raft
import StoreClientCore
import WAL

/// Runs real members with simulated clocks, disks, networks and clients. A seed always produces the
/// same run.
public enum StoreSimulation {
  /// Counters that show that faults occurred and work was done.
  public struct Counters: Equatable, Sendable {
    public var crashes = 0
    public var stops = 0
    public var faults = 0
    public var responses = 0
    public var unknownOutcomes = 0
    public var events = 0
    /// Compactions that a leader proposed automatically, and all compactions that members finished.
    public var autoCompactions = 0
    public var compactions = 0
    public var checkpoints = 0
    public var snapshots = 0
    public var leaseEnds = 0
    /// Members that were removed and replaced.
    public var replacements = 0
    /// Members that were rejected because their disks were older copies.
    public var rollbacks = 0
    /// Snapshots that were installed while another member was in the middle of a compaction.
    public var snapshotsInCompaction = 0
    /// Disaster recoveries, from a backup or a surviving member.
    public var disasters = 0
    /// Files that were damaged, reads that found damage, and checkpoints repaired from a peer.
    public var corruptions = 0
    public var damagedReads = 0
    public var repairs = 0
    /// Locks that were granted, and requests that were denied after a revocation.
    public var lockGrants = 0
    public var denials = 0

  }

  /// Deliberately incorrect behavior of the environment, which the checkers must detect.
  public enum EnvironmentBug: Hashable, Sendable, CaseIterable {
    /// The disk acknowledges syncs without performing them.
    case syncsLost
    /// Linearizable reads are silently changed to serializable.
    case readsStale
    /// Writes reach the member twice.
    case writesRepeated
    /// Some watch responses are lost on an open connection.
    case eventsLost
    /// Leases are granted for one second less than the client requested.
    case leasesShortened
    /// A restart finds an older state of the disk.
    case diskSwapped
    /// History that should be retained is compacted.
    case historyCut
    /// Members skip automatic compaction although it is configured.
    case historyHoarded
  }

  public struct Report: Equatable, Sendable {
    public let seed: UInt64
    /// A hash of all events. It is the same for every run of a seed with the same binary.
    public let trace: UInt64
    public let violations: [String]
    public let counters: Counters
    /// Terms that had a leader.
    public let terms: Int
    public let revision: Int64
  }

  public static let plantedBugs =
    RaftPlantedBug.allCases.map(\.rawValue) + StorePlantedBug.allCases.map(\.rawValue)
    + KeySpacePlantedBug.allCases.map(\.rawValue) + ClientPlantedBug.allCases.map(\.rawValue)

  private static let accessBugs = [
    KeySpacePlantedBug.revokedPermissionKept.rawValue, KeySpacePlantedBug.authForgotten.rawValue,
    StorePlantedBug.lockGrantedEarly.rawValue,
  ]

  public static func run(seed: UInt64, plantedBug name: String) -> Report {
    let world =
      accessBugs.contains(name)
      ? makeAccessWorld(seed: seed) : makeWorld(seed: seed, replacesMembers: seed % 3 == 0)
    world.clientBug = ClientPlantedBug(rawValue: name)
    for host in world.hosts {
      host.configuration.raftBug = RaftPlantedBug(rawValue: name)
      host.configuration.wal.plantedBug = StorePlantedBug(rawValue: name)
      host.configuration.keySpace.plantedBug = KeySpacePlantedBug(rawValue: name)
    }
    return run(world, seed)
  }

  /// Runs one seed deterministically. Without `misbehavior`, every third seed replaces members.
  public static func run(seed: UInt64, misbehavior: EnvironmentBug? = nil) -> Report {
    guard misbehavior == nil else {
      return run(SimulationWorld(seed: seed, misbehavior: misbehavior), seed)
    }
    return run(makeWorld(seed: seed, replacesMembers: seed % 3 == 0), seed)
  }

  /// Runs one seed in which members lose their disks, get older ones or are removed, and are
  /// replaced.
  public static func runReplacingMembers(seed: UInt64) -> Report {
    run(makeWorld(seed: seed, replacesMembers: true), seed)
  }

  /// Runs one seed in which users contend for a lock and lose permissions.
  public static func runAccessScenario(seed: UInt64) -> Report {
    run(makeAccessWorld(seed: seed), seed)
  }

  private static func makeAccessWorld(seed: UInt64) -> SimulationWorld {
    let world = SimulationWorld(seed: seed, misbehavior: nil)
    world.access = AccessScenario(in: world)
    return world
  }

  private static func makeWorld(seed: UInt64, replacesMembers: Bool) -> SimulationWorld {
    var random = PRNG(seed: seed)
    var plan = FaultPlan(random: &random)
    if replacesMembers { plan.memberCount = 3 }
    let world = SimulationWorld(plan: plan, random: random, misbehavior: nil)
    if replacesMembers { world.administrator = SimulatedAdministrator(of: world) }
    if seed % 3 == 1, !replacesMembers, plan.memberCount > 1 {
      world.corruption = CorruptionScenario(of: world)
    }
    if seed % 4 == 1 {
      let isRescue = seed % 8 == 5 && plan.memberCount > 1
      world.disaster = DisasterRecoveryScenario(isRescue ? .rescue : .restore, of: world)
    }
    if seed % 4 == 2 { world.diskScenario = .allSlow }
    if seed % 4 == 3, plan.memberCount > 1 { world.diskScenario = .oneHung }
    world.changesKeys = seed % 5 == 2
    return world
  }

  private static func run(_ world: SimulationWorld, _ seed: UInt64) -> Report {
    if let access = world.access { access.run() } else { world.run() }
    return Report(
      seed: seed, trace: world.trace.value, violations: world.violations,
      counters: world.counters, terms: world.leaders.termCount, revision: world.knownRevision)
  }
}
