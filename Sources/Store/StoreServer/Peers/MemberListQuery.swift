import Base
import EventLoop
import KVStore
import Linux
import Protobuf
import StoreServerCore
import Transport

/// Asks one member who the members are, on behalf of one that has no identity yet.
///
///     hello of nobody --> its hello, its roster, the end
final class MemberListQuery: ChannelDelegate {
  struct Response {
    let cluster: UInt64
    let member: NodeID
    /// Only members that have started have a name in it.
    let memberList: MemberList
  }

  private let url: MemberURL
  private let hello: PeerHello
  private var channel: Channel?
  private var reader = PeerWireReader()
  private var payloads: [Bytes] = []
  private var reason = "the request timed out"
  private(set) var response: Response?

  /// Blocks while the host's name is looked up.
  init(_ url: MemberURL, sending hello: PeerHello, _ settings: ChannelSettings, loop: EventLoop) {
    (self.url, self.hello) = (url, hello)
    do {
      guard let address = try url.resolve() else { return }
      channel = try url.connect(at: address, settings, loop: loop, delegate: self)
    } catch {
      reason = "\(error)"
    }
  }

  var isFinished: Bool { channel == nil }

  /// Says why there is no answer.
  var failureDescription: String { "\(url): \(reason)" }

  func cancel() {
    channel.take()?.abort()
  }

  func opened(_ channel: Channel) {
    var buffer = ByteBuffer()
    PeerWire.write(hello.encoded, into: &buffer)
    channel.write(&buffer)
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    do {
      try reader.receive(bytes, into: &payloads)
      guard let hello = try payloads.first.map(PeerHello.init(decoding:)) else { return }
      if hello.verdict != .accepted {
        reason = "the member runs an older Keelson version that cannot add members"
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

  func congestionChanged(_ channel: Channel) {}

  func closed(_ channel: Channel, because cause: ChannelCloseReason) {
    guard self.channel.take() != nil else { return }
    reason = if case .connection(let error) = cause { error.description } else { "\(cause)" }
  }
}
