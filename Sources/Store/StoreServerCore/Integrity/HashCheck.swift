import Base
import KVStore
import Raft

/// The revisions that a member had after applying the log up to `index`.
struct HashedLogPosition: Equatable {
  var index: LogIndex
  var revision: Int64
  var compactRevision: Int64
}

/// The state of the periodic comparison of a member's key-value hash with those of the voters.
///
/// It detects data that passes its checksums but differs from the other members. Each member runs
/// the check for itself, so a leader with wrong data cannot declare the others corrupt.
struct HashCheckState {
  /// One comparison of the local hash with the hashes of the other voters.
  struct ComparisonRound {
    let position: HashedLogPosition
    let startedAt: Instant
    /// Set once the local hash is known, because the time needed depends on the size of the data.
    var deadline: Instant?
    var hashes: [NodeID: UInt64] = [:]
  }

  struct HashComputation {
    let position: HashedLogPosition
    var requesters: [NodeID]
    var reading: IncrementalHash

    var hash: UInt64 { UInt64(reading.value) }
  }

  private(set) var round: ComparisonRound?
  /// When the next comparison starts; nil until the first one has ended.
  private var due: Instant?
  private var computations: [HashComputation] = []
  /// The last result, which an idle member does not compute again.
  private var cached: (point: HashedLogPosition, hash: UInt64)?
  /// The lowest log index for which this member responds to hash requests.
  private var firstIndex = LogIndex.zero

  /// Sent instead of a 32-bit hash if the member's revisions contradict those in the request.
  static let revisionMismatch = UInt64.max
  static let retryPeriod = Duration.seconds(30)

  var hasWork: Bool { !computations.isEmpty }
  var hasEndedFirstRound: Bool { due != nil }

  /// Stops serving hashes for earlier log indexes. Call it after an import or loading a checkpoint,
  /// because an import can add changes to the last revision and so change its hash.
  mutating func invalidateHashes(before index: LogIndex) {
    (firstIndex, cached, computations, round) = (index, nil, [], nil)
  }

  /// Whether a comparison is in progress or must start.
  func isDue(at now: Instant) -> Bool { round != nil || due.map { $0 <= now } ?? true }

  mutating func startRound(_ point: HashedLogPosition, at now: Instant) {
    round = ComparisonRound(position: point, startedAt: now)
  }

  /// Records a member's hash, and returns the current comparison if the hash belongs to it. Pass
  /// `deadline`, the usual request deadline, only with this member's own hash.
  mutating func recordHash(
    _ hash: UInt64, at point: HashedLogPosition, from member: NodeID, now: Instant,
    deadline: Instant?
  ) -> ComparisonRound? {
    guard let startedAt = round?.startedAt, round?.position == point else { return nil }
    round?.hashes[member] = hash
    if let deadline { round?.deadline = deadline + (now - startedAt) * 3 }
    return round
  }

  /// Ends the current comparison, if any, and reports the peers whose hashes differ from `id`'s.
  mutating func endRound(of id: NodeID, nextDue: Instant, into output: inout MemberStepOutput) {
    due = nextDue
    guard let round = round.take(), let local = round.hashes[id] else { return }
    for peer in round.hashes.keys.sorted() where round.hashes[peer] != local {
      output.report(.hashMismatch(peer, revision: round.position.revision))
    }
  }

  /// Returns the response to a request if it is known. Otherwise starts computing it, or drops a
  /// request that cannot be served yet; the sender repeats it. `local` is this member's state.
  mutating func requestHash(
    _ point: HashedLogPosition, from member: NodeID, local: HashedLogPosition,
    keySpace: borrowing KeySpace
  ) -> UInt64? {
    guard local.index >= point.index, point.index >= firstIndex, !keySpace.isApplying else {
      return nil
    }
    let isBehind = local.revision < point.revision || local.compactRevision < point.compactRevision
    if isBehind || (local.index == point.index && local != point) { return Self.revisionMismatch }
    guard local.compactRevision == point.compactRevision else { return nil }
    if let cached, cached.point.revision == point.revision,
      cached.point.compactRevision == point.compactRevision
    {
      return cached.hash
    }
    if let running = computations.firstIndex(where: { $0.position == point }) {
      if !computations[running].requesters.contains(member) {
        computations[running].requesters.append(member)
      }
    } else if let reading = keySpace.startHashKV(through: point.revision) {
      computations.removeAll { $0.requesters == [member] }
      computations.append(HashComputation(position: point, requesters: [member], reading: reading))
    }
    return nil
  }

  /// Continues the oldest computation, and returns it once it has finished.
  mutating func continueComputation(bytesMax: Int) -> HashComputation? {
    guard hasWork else { return nil }
    computations[0].reading.hashNextSegments(bytesMax: bytesMax)
    guard computations[0].reading.isFinished else { return nil }
    cached = (computations[0].position, computations[0].hash)
    return computations.removeFirst()
  }
}
