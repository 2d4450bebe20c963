internal import Base
import Crypto
internal import EventLoop
internal import HTTP

/// One connection, with at most one request under way.
final class KeptConnection: ChannelDelegate {
  private(set) var isUsable = true
  /// Some of the answer to the last request has come.
  private(set) var hasHeard = false
  private var dialer: Dialer?
  private var channel: Channel?
  private var unsent = ByteBuffer()
  private var completion: ((KeptHTTPClient.Outcome) -> Void)?
  private var parser = HTTP1Parser(role: .client)
  private var head: HTTP1ResponseHead?
  private var body = ByteBuffer()

  private static let bodyBytesMax = 16 << 20

  init(to server: Endpoint, named name: String?, loop: EventLoop, settings: ChannelSettings) {
    dialer = Dialer(server, serverName: name, loop: loop, settings: settings) { [self] in
      self
    } completion: { [self] outcome in
      dialer = nil
      if case .failure(let error) = outcome { fail(.unreachable(error)) }
    }
  }

  func send(_ message: Bytes, completion: @escaping (KeptHTTPClient.Outcome) -> Void) {
    self.completion = completion
    hasHeard = false
    unsent.write(message)
    channel?.write(&unsent)
  }

  func fail(_ error: HTTPClientError) {
    finish(.failure(error), keepsOpen: false)
  }

  func close() {
    isUsable = false
    completion = nil
    let (dialer, channel) = (dialer.take(), channel.take())
    dialer?.cancel()
    channel?.abort()
  }

  func opened(_ channel: Channel) {
    self.channel = channel
    channel.write(&unsent)
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    // Bytes that nobody asked for must not become the answer to the next request.
    guard completion != nil else { return close() }
    hasHeard = true
    var events: [HTTP1Event] = []
    parser.receive(bytes, into: &events)
    handle(events)
  }

  func peerClosed(_ channel: Channel) {
    isUsable = false
    var events: [HTTP1Event] = []
    parser.receiveEnd(into: &events)
    handle(events)
    fail(.cutShort(.peer))
  }

  func congestionChanged(_ channel: Channel) {}

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    // Simple servers end an answer without a length by closing, with no word of TLS. Go takes that.
    if case .tls(.truncated) = reason { return peerClosed(channel) }
    fail(.cutShort(reason))
  }

  private func handle(_ events: [HTTP1Event]) {
    for (index, event) in events.enumerated() {
      switch event {
      case .response(let head): self.head = head
      case .body(let bytes):
        guard body.count + bytes.count <= Self.bodyBytesMax else {
          return fail(.bodyTooLarge(bytesMax: Self.bodyBytesMax))
        }
        body.write(bytes)
      case .end:
        guard let head else { return }
        let response = HTTPResponse(status: head.status, fields: head.fields, body: body.take())
        return finish(.success(response), keepsOpen: head.keepAlive && index == events.count - 1)
      case .failed(.truncated): return fail(.cutShort(.peer))
      case .failed(let error): return fail(.broken(error))
      case .request: preconditionFailure("a client's parser reads responses")
      }
    }
  }

  private func finish(_ outcome: KeptHTTPClient.Outcome, keepsOpen: Bool) {
    let waiting = completion.take()
    if !keepsOpen { close() }
    waiting?(outcome)
  }
}
