import Base
import Cryptography
import EventLoop
import Linux
import MonitoringCore
import Transport

/// The connection for one `SMTPSession`. Its timeout timer retains it until the session finishes.
final class MailConnection: ChannelDelegate {
  /// Receives the result, and whether the server was reachable.
  typealias Completion = (ReceiverIntegration.DeliveryResult, _ wasConnected: Bool) -> Void

  private var session: SMTPSession
  private let tls: TargetTLSContext
  private let serverName: String
  private var completion: Completion?
  private var channel: Channel?
  private var wasConnected = false

  private static let timeout = Duration.seconds(30)

  init(
    _ session: SMTPSession, tls: TargetTLSContext, serverName: String,
    completion: @escaping Completion
  ) {
    (self.session, self.tls) = (session, tls)
    (self.serverName, self.completion) = (serverName, completion)
  }

  func connect(to address: SocketAddress, loop: EventLoop, workers: WorkerPool) {
    let settings = ChannelSettings(
      tls: session.encryption == .implicit ? tls.context : nil, workers: workers)
    loop.schedule(after: Self.timeout) { [self] in
      fail("timed out")
      channel.take()?.abort()
    }
    do {
      channel = try Channel(
        to: address, serverName: serverName, loop: loop, settings: settings, delegate: self)
    } catch {
      fail("\(error)")
    }
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    guard completion != nil else { return channel.close() }
    switch session.receive(bytes) {
    case nil: break
    case .send(let text): channel.write(Bytes(text))
    case .startTLS(let text):
      do {
        channel.startTLS(try tls.context.makeSession(serverName: serverName))
        channel.write(Bytes(text))
      } catch {
        fail("\(error)")
      }
    case .finish(let result):
      channel.write("QUIT\r\n")
      completion.take()?(result, true)
    }
  }

  func opened(_ channel: Channel) { wasConnected = true }
  func closed(_ channel: Channel, because reason: ChannelCloseReason) { fail("\(reason)") }

  func peerClosed(_ channel: Channel) {
    fail("the server closed the connection")
    channel.close()
  }

  private func fail(_ reason: String) {
    completion.take()?(
      .failure(reason: "cannot send mail through \(serverName): \(reason)"), wasConnected)
  }
}
