import Base
import EtcdAPI
import KVStore
import Protobuf
import Raft

extension StoreMember {
  /// Whether clients are rejected because the first hash comparison with the peers has not ended.
  var awaitsInitialHashCheck: Bool {
    configuration.limits.requiresInitialHashCheck && !hashCheck.hasEndedFirstRound
  }

  /// Starts a hash comparison when due, repeats unanswered requests, and ends one that timed out.
  mutating func tickHashCheck() {
    guard catchUp.isComplete, !keySpace.isApplying, hashCheck.isDue(at: now.instant) else { return }
    let peers = raft.configuration.voters.filter { $0 != configuration.id }
    if hashCheck.round == nil {
      guard !peers.isEmpty else { return endHashRound(isConfirmed: false) }
      hashCheck.startRound(appliedHashPosition, at: now.instant)
      receiveHashRequest(appliedHashPosition, from: configuration.id)
    }
    guard let round = hashCheck.round else { return }
    // A compaction changes the hash, so peers can no longer respond to this request.
    if round.position.compactRevision != compactRevision
      || round.deadline.map({ $0 <= now.instant }) == true
    {
      return endHashRound(isConfirmed: false)
    }
    for peer in peers where round.hashes[peer] == nil {
      output.send(.hashRequest(round.position), to: peer)
    }
  }

  private var appliedHashPosition: HashedLogPosition {
    HashedLogPosition(index: applied.index, revision: revision, compactRevision: compactRevision)
  }

  mutating func receiveHashRequest(_ point: HashedLogPosition, from member: NodeID) {
    let hash = hashCheck.requestHash(
      point, from: member, local: appliedHashPosition, keySpace: keySpace)
    if let hash { respond(hash: hash, at: point, to: member) }
  }

  mutating func continueHashCheck() {
    guard
      let done = hashCheck.continueComputation(bytesMax: configuration.limits.readBytesPerStep / 2)
    else {
      return
    }
    for member in done.requesters { respond(hash: done.hash, at: done.position, to: member) }
  }

  private mutating func respond(hash: UInt64, at point: HashedLogPosition, to member: NodeID) {
    guard member == configuration.id else {
      return output.send(.hashResponse(point, hash), to: member)
    }
    receive(hash: hash, at: point, from: member)
  }

  mutating func receive(hash: UInt64, at point: HashedLogPosition, from member: NodeID) {
    let deadline = member == configuration.id ? requestDeadline : nil
    let round = hashCheck.recordHash(
      hash, at: point, from: member, now: now.instant, deadline: deadline)
    guard let round, let local = round.hashes[configuration.id] else { return }
    let voters = raft.configuration.voters
    let hashes = voters.compactMap { round.hashes[$0] }
    let majority = hashes.first { hash in hashes.count { $0 == hash } > voters.count / 2 }
    if let majority {
      if majority == local {
        endHashRound(isConfirmed: true)
      } else {
        output.stop(.diverged(revision: point.revision))
      }
    } else if hashes.count == voters.count {
      // No majority shows which data is correct, so writes stop until an operator decides.
      let alarm = AlarmRequest(action: .activate, alarm: .corrupt)
      if !keySpace.hasAlarm(.corrupt) { propose(.memberAlarm, alarm.encoded, nil, for: .system) }
      endHashRound(isConfirmed: false)
    }
  }

  private mutating func endHashRound(isConfirmed: Bool) {
    let period = configuration.limits.hashCheckPeriod
    let delay = isConfirmed ? period : min(period, HashCheckState.retryPeriod)
    hashCheck.endRound(of: configuration.id, nextDue: now.instant + delay, into: &output)
  }
}
