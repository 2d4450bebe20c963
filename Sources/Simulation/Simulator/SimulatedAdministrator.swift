import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft
import StoreServerCore

/// A simulated administrator who replaces one member after another during the fault phase,
/// following the manual.
///
/// It sends requests to random members, retries unanswered ones, and relies only on the responses.
final class SimulatedAdministrator {
  private enum ReplacementStep: Equatable {
    case choose
    /// The member's disk was copied when its log ended at this index. The copy is restored later.
    case rollBack(logEnd: LogIndex)
    /// The member's peers are expected to reject it, after which it requests its own replacement.
    case rebuild
    case remove
    /// A member that was removed while running must stop by itself.
    case awaitStop
    case add(isLearner: Bool)
    case join(isLearner: Bool)
    /// The new member runs, but cannot reach its peers before this time.
    case isolated(until: Instant, isLearner: Bool)
    case promote
    case done
  }

  private unowned let world: SimulationWorld
  private var step = ReplacementStep.choose
  private var host: SimulatedHost
  /// The connection of the most recent call.
  private var connection: Int?
  private var diskCopy: SimulatedDisk?

  private static let timeout = Duration.seconds(60)

  init(of world: SimulationWorld) {
    self.world = world
    host = world.hosts[0]
    world.queue.schedule(.administer, after: .milliseconds(1_000 + world.random.randomBelow(3_000)))
  }

  /// Replaces one member whose log is damaged, and no other.
  convenience init(of world: SimulationWorld, rebuilding host: SimulatedHost) {
    self.init(of: world)
    (self.host, step) = (host, .rebuild)
  }

  func performNextStep() {
    switch step {
    case .choose: chooseMemberToReplace()
    case .rollBack(let logEnd): rollBackDisk(to: logEnd)
    case .rebuild: requestReplacement()
    case .remove: call(.memberRemove, MemberRemoveRequest(id: host.id.value))
    case .awaitStop:
      if host.isVacant { step = .add(isLearner: world.random.oneIn(2)) }
    case .add(let isLearner):
      call(.memberAdd, MemberAddRequest(peerURLs: host.peerURLs, isLearner: isLearner))
    case .join(let isLearner): startReplacementMember(isLearner: isLearner)
    case .isolated(let until, let isLearner):
      guard world.queue.now >= until else { break }
      setHostIsolated(false)
      step = isLearner ? .promote : .choose
    case .promote: call(.memberPromote, MemberPromoteRequest(id: host.id.value))
    case .done: return
    }
    world.queue.schedule(.administer, after: .milliseconds(50 + world.random.randomBelow(600)))
  }

  func received(_ reply: SimulationWorld.Reply, on connection: Int) {
    guard connection == self.connection else { return }
    // An error can mean that an earlier call, whose response was lost, already succeeded.
    switch (step, reply.status) {
    case (.remove, .ok), (.remove, .memberNotFound): step = .awaitStop
    case (.add(let isLearner), .ok), (.add(let isLearner), .peerURLsExist):
      step = .join(isLearner: isLearner)
    case (.promote, .ok), (.promote, .memberNotLearner): step = .choose
    default: return
    }
    self.connection = nil
  }

  /// Checks that a replacement in progress completes after the faults have ended.
  func checkReplacementCompletes() {
    let isDone = world.runUntil(world.queue.now + Self.timeout) { step == .done }
    guard world.violations.isEmpty else { return }
    guard isDone else {
      let members = world.hosts.map { host in
        let stats = host.member?.stats
        return stats.map { "\($0.role) \($0.term)/\($0.commitIndex)/\($0.lastIndex)" } ?? "down"
      }
      return world.violations.append(
        "\(host.name) is not replaced: stuck at \(step) with \(members)")
    }
    world.runUntil(world.queue.now + world.plan.healingTime)
  }

  private func chooseMemberToReplace() {
    guard !world.isFaultFree, world.corruption == nil else { return step = .done }
    host = world.random.pick(world.hosts)
    if world.random.oneIn(4) {
      return call(.moveLeader, MoveLeaderRequest(targetID: host.id.value))
    }
    connection = nil
    // Inject a disk failure only in the first replacement. In later ones, the newest member may not
    // be a voter yet, so a lost disk would be a second simultaneous failure.
    let failureKind = world.counters.replacements == 0 ? world.random.randomBelow(3) : 0
    if failureKind == 1, let logEnd = host.member?.stats.lastIndex, logEnd > .zero {
      (diskCopy, step) = (host.disk.copy(), .rollBack(logEnd: logEnd))
      return
    }
    (host.isBeingRemoved, step) = (true, .remove)
    if failureKind == 2 {
      host.isVacant = true
      world.crashMember(host.number)
    }
  }

  /// Restores the older copy of the member's disk, once every peer has durably recorded a log index
  /// for this member that is greater than `logEnd`. An earlier rollback would be undetectable, and
  /// could legitimately lose acknowledged writes.
  private func rollBackDisk(to logEnd: LogIndex) {
    guard let diskCopy, !world.isFaultFree else { return step = .done }
    let isRecordedByPeers = world.hosts.allSatisfy { peer in
      guard peer !== host else { return true }
      return peer.member != nil && !peer.mayStop && peer.disk.queue.isEmpty
        && PeerWatermarks(on: peer.disk).watermarkIndex(of: host.id) > logEnd
    }
    guard isRecordedByPeers, host.member != nil else { return }
    world.crashMember(host.number)
    (host.disk, host.appliedMark, host.preRestartState, host.isRolledBack) = (
      diskCopy, nil, PreRestartRevisions(), true
    )
    step = .rebuild
  }

  /// Requests a replacement, as the process of a rejected member does.
  private func requestReplacement() {
    guard host.isVacant else { return }
    world.deliver(world.random.pick(world.hosts), .replacementRequested(host.id))
    startReplacementMember(isLearner: false)
  }

  /// Starts the replacement member on an empty disk, once a running member lists it.
  private func startReplacementMember(isLearner: Bool) {
    let memberLists = world.hosts.compactMap { $0.member?.reportedMemberList }
    guard let memberList = memberLists.max(by: { $0.version < $1.version }),
      let entry = memberList.members.first(where: {
        $0.peerURLs == host.peerURLs && $0.id != host.id.value
      })
    else { return }
    host.id = NodeID(entry.id)
    host.disk = SimulatedDisk(random: world.random.fork())
    host.appliedMark = nil
    host.preRestartState = PreRestartRevisions(joiningAt: Int64(world.revisionTimes.count) - 1)
    (host.isBeingRemoved, host.isRolledBack, host.isVacant) = (false, false, false)
    host.configuration.id = host.id
    host.configuration.initialMembers = [
      MemberConfiguration.InitialMember(id: host.id, name: host.name, peerURLs: host.peerURLs)
    ]
    host.configuration.memberList = memberList
    world.counters.replacements += 1
    let isIsolated = !world.isFaultFree && world.random.oneIn(3)
    if isIsolated { setHostIsolated(true) }
    world.startMember(host.number)
    step =
      isIsolated
      ? .isolated(until: world.queue.now + .milliseconds(1_500), isLearner: isLearner)
      : isLearner ? .promote : .choose
  }

  private func setHostIsolated(_ isBlocked: Bool) {
    for peer in world.hosts.indices where peer != host.number {
      world.setBlocked(isBlocked, from: peer, to: host.number)
    }
  }

  private func call(_ method: RPCMethod, _ request: some ProtobufMessage) {
    connection = world.sendRequest(method, request.encoded, from: .administrator)
  }
}
