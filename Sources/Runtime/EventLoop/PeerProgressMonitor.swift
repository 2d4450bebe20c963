public import Base
internal import Linux

/// Tells a peer that reads slowly from one that does not read at all, or is gone.
///
/// What counts is that the peer's host confirms bytes, however few: a kernel holds megabytes for a
/// slow reader, and then takes no more from us for many seconds.
public struct PeerProgressMonitor: Hashable, Sendable {
  /// What a connection has sent, as `TCPConnection.progress` tells it.
  public struct Progress: Hashable, Sendable {
    /// Bytes that the peer's host has confirmed, since the connection began.
    public let acknowledgedCount: UInt64
    /// Bytes on the line that the peer's host has not confirmed.
    public let inFlightCount: Int
    /// Bytes that wait in this host's kernel, since the peer or the line has no room.
    public let unsentCount: Int

    public init(acknowledgedCount: UInt64, inFlightCount: Int, unsentCount: Int) {
      self.acknowledgedCount = acknowledgedCount
      self.inFlightCount = inFlightCount
      self.unsentCount = unsentCount
    }

    init(acceptedByKernel: UInt64, _ queue: OutputQueue) {
      // The stream's end counts as a byte in the kernel's queue.
      let unacknowledged = min(acceptedByKernel, UInt64(queue.unacknowledged))
      acknowledgedCount = acceptedByKernel - unacknowledged
      inFlightCount = max(0, queue.unacknowledged - queue.unsent)
      unsentCount = queue.unsent
    }
  }

  private var acknowledgedCount: UInt64
  /// When the peer was last seen to take something.
  private var lastProgressAt: Instant

  /// A host that lives confirms within a round trip, also that it has no room.
  public static let ackTimeout = Duration.seconds(20)
  /// For a reader whose host answers: its window opens in steps of up to a sixteenth of its buffer.
  public static let readTimeout = Duration.seconds(60)

  /// Begins to watch; nil: what was confirmed before counts as a first sign.
  public init(_ progress: Progress? = nil, at now: Instant) {
    acknowledgedCount = progress?.acknowledgedCount ?? 0
    lastProgressAt = now
  }

  /// Whether the peer has taken something since the last look, or may still do so.
  ///
  /// - Parameters:
  ///   - progress: how far the connection is.
  ///   - now: the time of this look.
  ///   - hostPatience: how long a host may leave bytes unconfirmed.
  /// - Returns: false where nobody reads.
  public mutating func isPeerReading(
    _ progress: Progress, at now: Instant, ackTimeout: Duration = PeerProgressMonitor.ackTimeout
  ) -> Bool {
    if progress.acknowledgedCount > acknowledgedCount {
      acknowledgedCount = progress.acknowledgedCount
      lastProgressAt = now
      return true
    }
    let isHostSilent = progress.inFlightCount > 0
    return now - lastProgressAt < (isHostSilent ? ackTimeout : Self.readTimeout)
  }

  /// Whether the peer has given no sign for so long.
  public func isSilent(for duration: Duration, at now: Instant) -> Bool {
    now - lastProgressAt >= duration
  }

  /// The peer gave another sign that it reads.
  public mutating func recordActivity(at now: Instant) { lastProgressAt = now }
}
