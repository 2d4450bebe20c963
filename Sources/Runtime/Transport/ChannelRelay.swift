public import Base

/// Passes bytes between two channels, no faster than each one takes them. When either ends, the
/// other is closed behind what it has been given.
///
/// It is the delegate of both, and both must open within one turn of their loop.
public final class ChannelRelay: ChannelDelegate {
  private var channels: [Channel] = []
  private let onEnd: () -> Void

  /// A command may read its input long after its client has disconnected.
  private static let deliveryTimeout = Duration.seconds(3600)

  /// `onEnd` runs when both channels are gone.
  public init(onEnd: @escaping () -> Void) {
    self.onEnd = onEnd
  }

  public func opened(_ channel: Channel) {
    precondition(channels.count < 2, "a relay has two ends")
    channels.append(channel)
    // Kubernetes' Python client reads one message and then polls its socket: a second message in
    // the same TLS record would lie unread. So records leave as they came.
    channel.deliversRecords = true
    channel.deliverInputAfterReset()
  }

  public func received(_ bytes: Bytes, on channel: Channel) { other(than: channel)?.send(bytes) }

  public func peerClosed(_ channel: Channel) {
    channel.close()
    other(than: channel)?.closeWhenDelivered(timeout: Self.deliveryTimeout)
  }

  public func congestionChanged(_ channel: Channel) {
    let source = other(than: channel)
    if channel.isCongested { source?.pauseReading() } else { source?.resumeReading() }
  }

  public func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    channels.removeAll { $0 === channel }
    guard let other = channels.first else { return onEnd() }
    other.closeWhenDelivered(timeout: Self.deliveryTimeout)
  }

  private func other(than channel: Channel) -> Channel? { channels.first { $0 !== channel } }
}
