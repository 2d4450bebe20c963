import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft

/// The revisions that a member had after applying the log up to `index`.
struct HashPoint: Equatable {
  var index: LogIndex
  var revision: Int64
  var compactRevision: Int64
}

/// The state of the periodic comparison of a member's key-value hash with those of the voters.
///
/// It detects data that passes its checksums but differs from the other members. Each member runs
/// the check for itself, so a leader with wrong data cannot declare the others corrupt.
struct HashCheck {
  struct Round {
    let point: HashPoint
    let startedAt: Instant
    /// Set once the local hash is known, because the time needed depends on the size of the data.
    var deadline: Instant?
    var hashes: [NodeID: UInt64] = [:]
  }

  struct Computation {
    let point: HashPoint
    var requesters: [NodeID]
    var reading: IncrementalHash
  }

  var round: Round?
  /// The start of the next round; nil until the first one has ended.
  var due: Instant?
  var computations: [Computation] = []
  /// The last result, which an idle member does not compute again.
  var cached: (point: HashPoint, hash: UInt64)?
  /// The lowest index for which requests are served.
  private(set) var firstIndex = LogIndex.zero

  /// The response of a member whose revisions contradict the request. No 32-bit hash equals it.
  static let revisionMismatch = UInt64.max
  static let retryPeriod = Duration.seconds(30)

  /// Call after an import, which can extend the last revision, and after loading a checkpoint,
  /// which may contain one. The hash of that revision at an earlier index is then unknown.
  mutating func invalidate(before index: LogIndex) {
    (firstIndex, cached, computations, round) = (index, nil, [], nil)
  }
}

extension StoreMember {
  /// Whether clients are rejected because the check at startup has not ended.
  var awaitsInitialHashCheck: Bool {
    configuration.limits.requiresInitialHashCheck && hashCheck.due == nil
  }

  /// Starts a round when it is due, repeats unanswered requests, and ends a round that timed out.
  mutating func tickHashCheck() {
    guard catchUp.isComplete, !keySpace.isApplying else { return }
    guard hashCheck.round != nil || hashCheck.due.map({ $0 <= now.instant }) ?? true else { return }
    let peers = raft.configuration.voters.filter {
      $0 != configuration.id && publishedRecord(of: $0)?.comparesHashes == true
    }
    if hashCheck.round == nil {
      // After a restore, the voters have yet to publish whether they compare hashes.
      let isExpected = raft.configuration.voters.contains {
        $0 != configuration.id && publishedRecord(of: $0) == nil
      }
      guard !peers.isEmpty || isExpected else { return endHashRound(isConfirmed: false) }
      let point = HashPoint(
        index: applied.index, revision: revision, compactRevision: compactRevision)
      hashCheck.round = HashCheck.Round(point: point, startedAt: now.instant)
      receiveHashRequest(point, from: configuration.id)
    }
    guard let round = hashCheck.round else { return }
    // A compaction changes the hash, so peers can no longer respond to this request.
    if round.point.compactRevision != compactRevision
      || round.deadline.map({ $0 <= now.instant }) == true
    {
      return endHashRound(isConfirmed: false)
    }
    for peer in peers where round.hashes[peer] == nil {
      output.send(.hashRequest(round.point), to: peer)
    }
  }

  /// A request that cannot be served yet is dropped; the sender repeats it.
  mutating func receiveHashRequest(_ point: HashPoint, from member: NodeID) {
    guard applied.index >= point.index, point.index >= hashCheck.firstIndex, !keySpace.isApplying
    else { return }
    let isBehind = revision < point.revision || compactRevision < point.compactRevision
    let isAhead = revision > point.revision || compactRevision > point.compactRevision
    if isBehind || (isAhead && applied.index == point.index) {
      return respond(hash: HashCheck.revisionMismatch, at: point, to: member)
    }
    guard compactRevision == point.compactRevision else { return }
    if let cached = hashCheck.cached, cached.point.revision == point.revision,
      cached.point.compactRevision == point.compactRevision
    {
      return respond(hash: cached.hash, at: point, to: member)
    }
    if let running = hashCheck.computations.firstIndex(where: { $0.point == point }) {
      if !hashCheck.computations[running].requesters.contains(member) {
        hashCheck.computations[running].requesters.append(member)
      }
    } else if let reading = keySpace.startHashKV(through: point.revision) {
      hashCheck.computations.removeAll { $0.requesters == [member] }
      hashCheck.computations.append(
        HashCheck.Computation(point: point, requesters: [member], reading: reading))
    }
  }

  mutating func continueHashCheck() {
    guard !hashCheck.computations.isEmpty else { return }
    hashCheck.computations[0].reading.advance(bytesMax: configuration.limits.readBytesPerStep / 2)
    guard hashCheck.computations[0].reading.isFinished else { return }
    let done = hashCheck.computations.removeFirst()
    let hash = UInt64(done.reading.value)
    hashCheck.cached = (done.point, hash)
    for member in done.requesters { respond(hash: hash, at: done.point, to: member) }
  }

  private mutating func respond(hash: UInt64, at point: HashPoint, to member: NodeID) {
    guard member == configuration.id else {
      return output.send(.hashResponse(point, hash), to: member)
    }
    receive(hash: hash, at: point, from: member)
  }

  mutating func receive(hash: UInt64, at point: HashPoint, from member: NodeID) {
    guard var round = hashCheck.round, round.point == point else { return }
    round.hashes[member] = hash
    if member == configuration.id {
      round.deadline = requestDeadline + (now.instant - round.startedAt) * 3
    }
    hashCheck.round = round
    guard let local = round.hashes[configuration.id] else { return }
    let voters = raft.configuration.voters
    let hashes = voters.compactMap { round.hashes[$0] }
    if let majority = hashes.first(where: { hash in hashes.count { $0 == hash } > voters.count / 2 }
    ) {
      if majority == local {
        endHashRound(isConfirmed: true)
      } else {
        output.stop(.diverged(revision: point.revision))
      }
    } else if hashes.count == voters.count {
      // No majority shows which data is correct, so writes stop until an operator decides.
      var alarm = AlarmRequest()
      (alarm.action, alarm.alarm) = (.activate, .corrupt)
      if !keySpace.hasAlarm(.corrupt) { propose(.memberAlarm, alarm.encoded, nil, for: .system) }
      endHashRound(isConfirmed: false)
    }
  }

  private mutating func endHashRound(isConfirmed: Bool) {
    if let round = hashCheck.round.take(), let local = round.hashes[configuration.id] {
      for peer in round.hashes.keys.sorted() where round.hashes[peer] != local {
        output.report(.hashMismatch(peer, revision: round.point.revision))
      }
    }
    let period = configuration.limits.hashCheckPeriod
    hashCheck.due = now.instant + (isConfirmed ? period : min(period, HashCheck.retryPeriod))
  }
}
