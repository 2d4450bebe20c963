public import Base
internal import Linux

/// Distinguishes a slow peer from one that has stopped reading or is unreachable.
///
/// Any acknowledged byte counts as progress, because the kernel buffers megabytes for a slow reader
/// and then accepts no writes for many seconds.
public struct PeerProgressMonitor: Hashable, Sendable {
  /// The send progress of a connection, as returned by `TCPConnection.querySendProgress`.
  public struct SendProgress: Hashable, Sendable {
    /// The total bytes that the peer's host has acknowledged.
    public let acknowledgedCount: UInt64
    /// The bytes that were sent but not acknowledged.
    public let inFlightCount: Int
    /// The bytes queued in the local kernel because the peer's window or the network is full.
    public let unsentCount: Int

    public init(acknowledgedCount: UInt64, inFlightCount: Int, unsentCount: Int) {
      self.acknowledgedCount = acknowledgedCount
      self.inFlightCount = inFlightCount
      self.unsentCount = unsentCount
    }

    init(acceptedByKernel: UInt64, _ queue: OutputQueueSize) {
      // The kernel's queue counts the FIN as one byte, so it can exceed the number of bytes
      // written.
      let unacknowledged = min(acceptedByKernel, UInt64(queue.unacknowledged))
      acknowledgedCount = acceptedByKernel - unacknowledged
      inFlightCount = max(0, queue.unacknowledged - queue.unsent)
      unsentCount = queue.unsent
    }
  }

  private var acknowledgedCount: UInt64
  /// The time of the peer's last progress.
  private var lastProgressAt: Instant

  /// The timeout for in-flight bytes. A live host responds within a round trip, even if its window
  /// is full.
  public static let ackTimeout = Duration.seconds(20)
  /// The timeout for a peer that is not reading although its host responds. It is long because a
  /// TCP receive window reopens in steps of up to a sixteenth of the receive buffer.
  public static let readTimeout = Duration.seconds(60)

  /// Starts monitoring. Without `progress`, the first check counts all acknowledged bytes as new.
  public init(_ progress: SendProgress? = nil, at now: Instant) {
    acknowledgedCount = progress?.acknowledgedCount ?? 0
    lastProgressAt = now
  }

  /// Returns false if the peer is stalled: it has made no progress since the last check, and its
  /// timeout has expired. `ackTimeout` is how long its host may leave bytes unacknowledged.
  public mutating func isPeerReading(
    _ progress: SendProgress, at now: Instant, ackTimeout: Duration = PeerProgressMonitor.ackTimeout
  ) -> Bool {
    if progress.acknowledgedCount > acknowledgedCount {
      acknowledgedCount = progress.acknowledgedCount
      lastProgressAt = now
      return true
    }
    let isHostSilent = progress.inFlightCount > 0
    return now - lastProgressAt < (isHostSilent ? ackTimeout : Self.readTimeout)
  }

  public func isSilent(for duration: Duration, at now: Instant) -> Bool {
    now - lastProgressAt >= duration
  }

  public mutating func recordActivity(at now: Instant) { lastProgressAt = now }
}
