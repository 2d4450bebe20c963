import Base
import EventLoop
import KVStore
import Linux
import Protobuf
import StoreServerCore
import Transport

/// Requests the member list from one member, for a process that has no member ID yet.
///
///     handshake without an ID --> the member's handshake, the member list, connection closed
final class MemberListQuery: ChannelDelegate {
  struct Response {
    let cluster: UInt64
    let member: NodeID
    /// The member list. Only members that have started have a name.
    let memberList: MemberList
  }

  private let url: MemberURL
  private let hello: PeerHandshake
  private var channel: Channel?
  private var reader = PeerFrameReader()
  private var payloads: [Bytes] = []
  private var reason = "the request timed out"
  private(set) var response: Response?

  /// Blocks while the host's name is looked up.
  init(_ url: MemberURL, sending hello: PeerHandshake, _ settings: ChannelSettings, loop: EventLoop)
  {
    (self.url, self.hello) = (url, hello)
    do {
      guard let address = try url.resolve() else { return }
      channel = try url.connect(at: address, settings, loop: loop, delegate: self)
    } catch {
      reason = "\(error)"
    }
  }

  var isFinished: Bool { channel == nil }

  /// The URL and the reason why there is no response.
  var failureDescription: String { "\(url): \(reason)" }

  func cancel() {
    channel.take()?.abort()
  }

  func opened(_ channel: Channel) {
    var buffer = ByteBuffer()
    PeerFraming.writeFrame(hello.encoded, into: &buffer)
    channel.write(&buffer)
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    do {
      try reader.receive(bytes, into: &payloads)
      guard let hello = try payloads.first.map(PeerHandshake.init(decoding:)) else { return }
      if hello.status != .accepted {
        reason = "the member rejected the request for the member list"
      } else if payloads.count > 1 {
        response = Response(
          cluster: hello.cluster, member: hello.from,
          memberList: try MemberList(decoding: payloads[1]))
      } else {
        return
      }
    } catch {
      reason = "the address is not the peer port of a store member"
    }
    cancel()
  }

  func peerClosed(_ channel: Channel) {
    reason = "the peer closed the connection"
    cancel()
  }

  func closed(_ channel: Channel, because cause: ChannelCloseReason) {
    guard self.channel.take() != nil else { return }
    reason = if case .connection(let error) = cause { error.description } else { "\(cause)" }
  }
}
