import Base
import EventLoop
import KVStore
import Linux
import Transport

/// A connection from a peer, which sends a `PeerHandshake` and then frames.
final class IncomingPeerConnection: ChannelDelegate {
  /// The peer's ID, or nil until its handshake is accepted.
  private(set) var peer: NodeID?
  private let connectionID: UInt64
  private unowned let transport: PeerTransport
  private var reader = PeerFrameReader()
  private var payloads: [Bytes] = []
  private var timer: LoopTimer?
  private var channel: Channel?

  init(_ connectionID: UInt64, transport: PeerTransport) {
    self.connectionID = connectionID
    self.transport = transport
  }

  func open(
    _ socket: consuming Socket, from address: SocketAddress, settings: ChannelSettings
  ) throws(ChannelError) {
    let opened = try Channel(
      accepting: socket, peer: address, loop: transport.loop, settings: settings, delegate: self)
    channel = opened
    let limit = settings.handshakeTimeout + PeerTransport.TransportLimits.helloTimeout
    timer = transport.loop.schedule(after: limit) { [self] in
      timer = nil
      transport.logger.warn(
        "timed out waiting for the handshake on an incoming peer connection", ["address": address])
      opened.abort()
    }
  }

  func close() {
    channel?.abort()
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    payloads.removeAll(keepingCapacity: true)
    do throws(PeerFramingError) {
      try reader.receive(bytes, into: &payloads)
      for payload in payloads {
        guard channel.isOpen else { return }
        if let peer {
          transport.delegate?.peerReceived(payload, from: peer)
        } else {
          handleHello(try PeerHandshake(decoding: payload), on: channel)
        }
      }
    } catch {
      transport.logger.warn(
        "received invalid data on the peer port",
        ["address": channel.peerAddress, "error": "\(error)"])
      channel.abort()
    }
  }

  private func handleHello(_ hello: PeerHandshake, on channel: Channel) {
    cancelTimer()
    let isMemberListQuery = hello.isMemberListQuery
    if isMemberListQuery, hello.cluster == transport.cluster {
      transport.onReplacementRequest(hello.from)
    }
    let verdict =
      isMemberListQuery ? .accepted : transport.evaluateHandshake(hello, on: connectionID)
    let response = PeerHandshake(
      cluster: transport.cluster, from: transport.local, to: hello.from, verdict: verdict)
    var buffer = ByteBuffer()
    PeerFraming.writeFrame(response.encoded, into: &buffer)
    // Send the member list, because after a long absence the peer may know only former members.
    if isMemberListQuery || verdict == .otherMember {
      PeerFraming.writeFrame(transport.currentMemberList().encoded, into: &buffer)
    }
    channel.write(&buffer)
    if isMemberListQuery { return channel.close() }
    guard verdict != .accepted else {
      peer = hello.from
      return
    }
    transport.logger.warn(
      "rejected a peer connection: \(verdict)",
      [
        "address": channel.peerAddress, "its-id": hello.from,
        "its-cluster": String(hello.cluster, radix: 16),
        "our-cluster": String(transport.cluster, radix: 16),
      ])
    channel.close()
  }

  func peerClosed(_ channel: Channel) {
    channel.abort()
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    cancelTimer()
    if peer == nil, case .tls(let error) = reason, channel.hasReceived,
      let message = transport.handshakeWarnings.messageToLog(
        "failed to establish TLS on the peer port", at: transport.loop.now)
    {
      transport.logger.warn(message, ["address": channel.peerAddress, "error": "\(error)"])
    }
    self.channel = nil
    transport.removeIncomingConnection(connectionID)
  }

  private func cancelTimer() {
    if let timer = timer.take() { transport.loop.cancel(timer) }
  }
}
