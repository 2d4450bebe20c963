import Base
import EtcdAPI
import Protobuf
import StoreServerCore

/// The revision that a member had when its last process exited. A client that calls immediately
/// after a restart must not see an older one.
struct PreRestartRevisions {
  /// The newest revision that the member may have returned to a client.
  private(set) var revision: Int64 = 0
  /// The newest revision whose log entries were durable on the member's own disk. After a power
  /// loss, the member has no later revision until it reaches a leader.
  private(set) var durableRevision: Int64 = 0
  /// The minimum revision that the current process must serve.
  private(set) var minimumRevision: Int64 = 0

  /// A member that joins an existing cluster at `revision` must not serve an older one.
  init(joiningAt revision: Int64 = 0) {
    minimumRevision = revision
  }

  mutating func record(revision: Int64, stats: MemberStats) {
    self.revision = revision
    if stats.durableIndex >= stats.appliedIndex { durableRevision = max(durableRevision, revision) }
  }

  /// Records that startup has made the recovered data durable. Before that, the data of a killed
  /// process may exist only in the page cache.
  mutating func recordStart() { durableRevision = max(durableRevision, minimumRevision) }

  mutating func recordExit(losingPower: Bool) {
    minimumRevision = losingPower ? durableRevision : max(minimumRevision, revision)
  }
}

extension SimulationWorld {
  /// Sends a Range and a Watch request to a member that has just started, to check that it serves
  /// no outdated revision.
  func sendCallsAfterRestart(_ number: Int) {
    let connection = openConnection(
      .firstCaller(number, minimumRevision: hosts[number].preRestartState.minimumRevision),
      to: number)
    let range = RangeRequest(key: Bytes([0]), rangeEnd: Bytes([0]), serializable: true)
    sendRequest(.range, range.encoded, on: connection)
    let watch = WatchRequest(
      requestUnion: .create(WatchCreateRequest(key: Bytes([0]), rangeEnd: Bytes([0]))))
    sendRequest(.watch, watch.encoded, on: connection)
  }

  func checkReplyAfterRestart(_ number: Int, _ minimumRevision: Int64, _ reply: Reply) {
    // An error response is acceptable.
    guard case .message(let stream, let bytes, _) = reply else { return }
    do {
      if stream == 1 {
        let revision = try RangeResponse(decoding: bytes).header?.revision ?? 0
        guard revision < minimumRevision else { return }
        violations.append(
          "m\(number + 1) had revision \(minimumRevision) and answers with \(revision) after a start"
        )
      } else {
        let events = try WatchResponse(decoding: bytes).events
        guard let old = events.compactMap(\.kv?.modRevision).first(where: { $0 <= minimumRevision })
        else { return }
        violations.append(
          "m\(number + 1) had revision \(minimumRevision) and tells \(old) as new after a start")
      }
    } catch {
      violations.append("an answer that cannot be read: \(error)")
    }
  }
}
