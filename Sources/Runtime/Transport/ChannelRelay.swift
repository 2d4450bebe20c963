public import Base

/// Relays bytes between two channels, with backpressure. When either closes, the other is closed
/// after its pending output.
///
/// It is the delegate of both channels, which must open in the same loop iteration.
public final class ChannelRelay: ChannelDelegate {
  private var channels: [Channel] = []
  private let onEnd: () -> Void

  /// How long to keep delivering output to one channel after the other has closed. It is long
  /// because a command may read its input long after its client has disconnected.
  private static let deliveryTimeout = Duration.seconds(3600)

  public init(onEnd: @escaping () -> Void) {
    self.onEnd = onEnd
  }

  public func opened(_ channel: Channel) {
    precondition(channels.count < 2, "a relay has two ends")
    channels.append(channel)
    // The Kubernetes Python client reads one message and then polls its socket, so a second message
    // in the same TLS record would stay unread. Record boundaries are therefore preserved.
    channel.deliversRecords = true
    channel.deliverInputAfterReset()
  }

  public func received(_ bytes: Bytes, on channel: Channel) {
    otherChannel(than: channel)?.send(bytes)
  }

  public func peerClosed(_ channel: Channel) {
    channel.close()
    otherChannel(than: channel)?.closeWhenDelivered(timeout: Self.deliveryTimeout)
  }

  public func congestionChanged(_ channel: Channel) {
    let source = otherChannel(than: channel)
    if channel.isCongested { source?.pauseReading() } else { source?.resumeReading() }
  }

  public func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    channels.removeAll { $0 === channel }
    guard let other = channels.first else { return onEnd() }
    other.closeWhenDelivered(timeout: Self.deliveryTimeout)
  }

  private func otherChannel(than channel: Channel) -> Channel? { channels.first { $0 !== channel } }
}
