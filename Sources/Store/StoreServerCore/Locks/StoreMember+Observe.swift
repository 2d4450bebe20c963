import Base
import EtcdAPI
import KVStore
import Protobuf

/// The Election methods that report the leader: Leader and Observe.
extension StoreMember {
  mutating func readElectionLeader(_ call: LockCall, for origin: RequestOrigin) throws(KVError) {
    let leader = try readFirstKey(call.queue.leaderRequest(), for: call)
    guard call.method == .observe else {
      guard let leader else { return failLockCall(origin, .noElectionLeader) }
      return finishLockCall(origin, with: LeaderResponse(header: header, kv: leader))
    }
    sendLeader(leader, at: keySpace.revision, to: origin)
    openLockWatch(WatchCreateRequest(prefix: call.queue.prefix), for: origin, as: call.identity)
  }

  /// Sends every new leader and every new value of the leader, in order.
  mutating func sendLeaderChanges(_ response: WatchResponse, for origin: RequestOrigin)
    throws(KVError)
  {
    guard let call = lockCalls[origin], case .observing(var leader, let handled) = call.phase else {
      return
    }
    guard !response.canceled else {
      // If the watch ended because the client lost its permission, this read throws that error.
      _ = try readFirstKey(call.queue.leaderRequest(), for: call)
      return failLockCall(origin, .compacted)
    }
    var skipped = handled
    for event in response.events {
      guard let pair = event.kv, pair.modRevision > skipped else { continue }
      guard leader == nil || leader == pair.key else { continue }
      var next: KeyValue? = pair
      if event.type == .delete {
        skipped = max(pair.modRevision, keySpace.compactRevision)
        next = try readFirstKey(call.queue.leaderRequest(at: skipped), for: call)
      }
      leader = next?.key
      sendLeader(next, at: max(skipped, pair.modRevision), to: origin)
    }
  }

  private mutating func sendLeader(
    _ leader: KeyValue?, at revision: Int64, to origin: RequestOrigin
  ) {
    lockCalls[origin]?.phase = .observing(
      leader: leader.map { Bytes($0.key.array) }, revision: revision)
    guard let leader else { return }
    var header = header
    header.revision = revision
    output.sendStreamMessage(LeaderResponse(header: header, kv: leader), to: origin)
  }
}
