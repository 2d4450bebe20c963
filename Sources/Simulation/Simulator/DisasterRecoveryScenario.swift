import Base
import EtcdAPI
import KVStore
import Protobuf
import StoreServerCore

/// Ends a simulation with the loss of quorum, followed by the recovery procedure from the manual.
///
/// It runs after the history has been checked, so the state at every revision is known. Watchers
/// keep running and must detect the recovery by themselves.
final class DisasterRecoveryScenario {
  enum Kind {
    /// All disks are lost, and restored from a backup that was saved under faults.
    case restore
    /// All members but one are lost, and the survivor becomes a single-member cluster.
    case rescue
  }

  private unowned let world: SimulationWorld
  private let kind: Kind
  /// The connection on which a backup is being read, and the data received so far.
  private var connection: Int?
  private var chunks: [Bytes] = []
  private var backup: Bytes?

  init(_ kind: Kind, of world: SimulationWorld) {
    (self.kind, self.world) = (kind, world)
    guard kind == .restore else { return }
    let milliseconds = world.random.randomBelow(Int(world.plan.faultTime.milliseconds))
    world.queue.schedule(.saveBackup, after: .milliseconds(milliseconds))
  }

  // MARK: - The backup

  /// Requests a snapshot from random members until one has been received completely.
  func saveBackup() {
    guard backup == nil else { return }
    connection = world.sendRequest(.snapshot, Bytes(), from: .backup)
    chunks = []
    world.queue.schedule(.saveBackup, after: .seconds(1))
  }

  func received(_ reply: SimulationWorld.Reply, on connection: Int) {
    guard connection == self.connection else { return }
    switch reply {
    case .message(_, let bytes, _):
      recordingErrorsAsViolations { chunks.append(try SnapshotResponse(decoding: bytes).blob) }
    case .end(_, let status): if status == .ok { backup = Bytes(joining: chunks) }
    }
  }

  // MARK: - Quorum loss and recovery

  /// `events` has the events of each revision, and `last` is the newest revision.
  func runRecovery(after events: [Int64: [Event]], last: Int64) {
    world.isHistoryChecked = true
    for host in world.hosts {
      world.crashMember(host.number)
      (host.appliedMark, host.preRestartState) = (nil, PreRestartRevisions())
    }
    var restoredRevision = last
    recordingErrorsAsViolations {
      if kind == .restore {
        restoredRevision = try restoreFromBackup()
      } else {
        try recoverFromSurvivor()
      }
    }
    world.counters.disasters += 1
    world.runUntil(world.queue.now + .seconds(8))
    checkRecoveredState(Self.expectedKeyValues(at: restoredRevision, events), after: last)
  }

  /// Restores the cluster from the saved backup, and returns the backup's revision.
  private func restoreFromBackup() throws -> Int64 {
    let file = backup ?? Bytes()
    let reader = try BoltReader(size: UInt64(file.count)) { file.dropFirst(Int($0)).prefix($1) }
    let members = world.hosts.map { Member(id: $0.id.value, peerURLs: $0.peerURLs) }
    var revision: Int64 = 0
    for host in world.hosts {
      host.disk = SimulatedDisk(random: world.random.fork())
      let memberList = MemberList(version: 1, members: members)
      host.configuration.memberList = memberList
      let state = try KeySpace.restored(from: reader, configuration: host.configuration.keySpace)
      revision = state.revision
      try StoreMember.restore(
        state, as: host.configuration, among: memberList,
        skippingRevisions: StoreMember.skippedRevisions, disk: host.disk, salt: world.random.next())
    }
    // The Raft terms of the new cluster start again from the beginning.
    world.leaders.resetTerms()
    return revision
  }

  private func recoverFromSurvivor() throws {
    let survivor = world.random.pick(world.hosts)
    for host in world.hosts where host !== survivor { host.isVacant = true }
    survivor.configuration.memberList = try StoreMember.forceNewCluster(
      survivor.configuration, disk: survivor.disk)
  }

  /// Returns the expected keys at a revision. Keys with leases are omitted, because they may
  /// expire.
  private static func expectedKeyValues(at revision: Int64, _ events: [Int64: [Event]])
    -> [KeyValue]
  {
    var keys: [Bytes: KeyValue] = [:]
    for event in (1...max(1, revision)).flatMap({ events[$0] ?? [] }) {
      guard let pair = event.kv else { continue }
      keys[pair.key] = event.type == .delete || pair.lease != 0 ? nil : pair
    }
    return keys.values.sorted { $0.key < $1.key }
  }

  private func checkRecoveredState(_ expected: [KeyValue], after last: Int64) {
    let serving = world.hosts.filter { !$0.isVacant }.map(\.number)
    for number in serving {
      guard case .range(let found) = world.call(.range(.allKeys), at: number) else { return }
      if found.kvs.filter({ $0.lease == 0 }) != expected {
        world.violations.append("m\(number + 1) has \(found.kvs) after a \(kind), not \(expected)")
      }
    }
    // This key is in the range of every watcher.
    guard let newRevision = world.call(.put(PutRequest(key: "k1")), at: serving[0])?.revision else {
      return
    }
    if newRevision <= last {
      world.violations.append("revision \(newRevision) comes again after a \(kind)")
    }
    func hasRecovered(_ watch: WatchRecord) -> Bool {
      guard let run = watch.runs.last, run.start > last else { return false }
      return run.deliveries.flatMap(\.events).contains { $0.kv?.modRevision == newRevision }
    }
    let allRecovered = world.runUntil(world.queue.now + .seconds(5)) {
      world.history.watches.allSatisfy(hasRecovered)
    }
    guard !allRecovered, world.violations.isEmpty else { return }
    world.violations.append("a watcher does not restart after a \(kind)")
  }

  private func recordingErrorsAsViolations(_ body: () throws -> Void) {
    do {
      try body()
    } catch {
      world.violations.append("a \(kind) fails: \(error)")
    }
  }
}
