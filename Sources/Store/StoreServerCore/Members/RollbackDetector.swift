import Base
import Raft

/// Detects that a member was started from an older copy of its disk.
///
/// Such a member may have lost votes and entries that others rely on. Each member therefore reports
/// a disk watermark to its peers, which send it back as the first frame of a new connection. A
/// member whose disk is behind its watermark stops, and requests a new member ID.
struct RollbackDetector {
  /// The log format that introduced watermark frames and member replacement.
  static let format: UInt64 = 3
  /// The number of exchanges between two measurements of the round-trip time.
  private static let exchangesPerPing = 5

  /// This member's disk position at startup.
  private let startup: DiskWatermark
  private var durableTerm: Term
  private var watermarks: PeerWatermarks
  private var ticks = 0
  private var nextWrite: Instant

  init(startup: DiskWatermark, watermarks: PeerWatermarks, at now: Instant) {
    (self.startup, self.watermarks) = (startup, watermarks)
    (durableTerm, nextWrite) = (startup.position.term, now)
  }

  func hasWatermark(of peer: NodeID) -> Bool { watermarks[peer] != nil }

  mutating func recordDurable(_ term: Term) { durableTerm = term }

  mutating func scheduleWrite(at instant: Instant) { nextWrite = instant }

  /// Counts a tick and returns what is due. Watermarks are exchanged once per `period` ticks.
  mutating func tick(period: Int) -> (isExchangeDue: Bool, isPingDue: Bool) {
    ticks += 1
    return (ticks % period == 0, ticks / period % Self.exchangesPerPing == 1)
  }

  /// Returns the frame that reports this member's watermark. `index` is committed and durable.
  func makeWatermarksFrame(for peer: NodeID, index: LogIndex) -> PeerFrame {
    let position = DurableRaftPosition(term: durableTerm, index: index)
    let own = DiskWatermark(incarnation: startup.incarnation, position: position)
    return .watermarks(own, startup: startup, receiver: watermarks[peer] ?? .empty)
  }

  /// Records a peer's watermark. Returns a reason to stop if this member started with a disk that
  /// is behind `own`, the watermark that the peer has recorded for this member.
  mutating func receiveWatermark(
    _ watermark: DiskWatermark, startup peerStartup: DiskWatermark, own: DiskWatermark,
    from peer: NodeID
  ) -> StopReason? {
    if own.isViolated(by: startup) {
      return .rolledBack(acknowledged: own.position.index, actual: startup.position.index)
    }
    watermarks.record(watermark, of: peer, startedAt: peerStartup)
    return nil
  }

  /// Saves changed watermarks, at most once per `period`.
  mutating func saveWatermarksIfDue(
    keeping members: [NodeID], at now: Instant, period: Duration,
    into output: inout MemberStepOutput
  ) {
    guard watermarks.isChanged, now >= nextWrite else { return }
    nextWrite = now + period
    output.submit(watermarks.persistOperations(keeping: members), .housekeeping)
  }
}
