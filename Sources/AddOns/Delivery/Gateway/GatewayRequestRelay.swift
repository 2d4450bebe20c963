import Base
import DeliveryCore
import EventLoop
import HTTP
import ImageStoreCore
import Linux
import Transport

/// One request through the gateway, with a connection to the pod and one to the registry.
///
///     reading the head -> authorizing -> connecting -> relaying
///
/// Layers are relayed with backpressure, so memory use does not depend on their size.
final class GatewayRequestRelay: ChannelDelegate {
  var pod: Channel?
  private var registry: Channel?
  private let gateway: RegistryGateway
  private var parser = HTTP1Parser(role: .server)
  private var request: GatewayRequest?
  private var isRequestComplete = false
  private var isResponding = false
  /// The part of the body that has not been forwarded yet.
  private var body = ByteBuffer()
  private var deadline: LoopTimer?

  private static let headTimeout = Duration.seconds(15)
  private static let transferTimeout = Duration.seconds(3600)

  init(gateway: RegistryGateway) {
    self.gateway = gateway
    setTimeout(after: Self.headTimeout)
  }

  func forward(head: Bytes) {
    guard pod != nil else { return }
    setTimeout(after: Self.transferTimeout)
    do {
      registry = try Channel(
        to: gateway.registry, serverName: ClusterRegistry.name, loop: gateway.loop,
        settings: gateway.registrySettings, delegate: self)
      registry?.write(head)
      registry?.write(&body)
    } catch {
      reject(because: error)
    }
  }

  func reject(_ rejection: GatewayRequest.Rejection) {
    if !isResponding { pod?.write(rejection.encoded) }
    pod?.resumeReading()
    pod?.close()
  }

  private func reject(because error: any Error) {
    reject(.init(.serviceUnavailable, "the registry is not responding: \(error)"))
  }

  private func setTimeout(after timeout: Duration?) {
    if let deadline { gateway.loop.cancel(deadline) }
    deadline = timeout.map { gateway.loop.schedule(after: $0) { [self] in pod?.abort() } }
  }

  private func handle(_ event: HTTP1Event) {
    switch event {
    case .request(let head):
      let request = GatewayRequest(head)
      self.request = request
      pod?.pauseReading()
      gateway.authorize(request, of: self)
    case .body(let part): request?.writeBodyPart(part, into: &body)
    case .end:
      request?.writeBodyPart(nil, into: &body)
      isRequestComplete = true
    case .failed(let error): reject(.init(error.status, "the request is malformed"))
    case .response: preconditionFailure("a server's parser reads requests")
    }
  }

  // MARK: - ChannelDelegate

  func opened(_ channel: Channel) {
    if channel === registry { congestionChanged(channel) }
  }

  func received(_ bytes: Bytes, on channel: Channel) {
    guard channel === pod else {
      isResponding = true
      pod?.send(bytes)
      return
    }
    var events: [HTTP1Event] = []
    parser.receive(bytes, into: &events)
    for event in events where !isRequestComplete { handle(event) }
    registry?.write(&body)
  }

  func peerClosed(_ channel: Channel) { channel.close() }

  func congestionChanged(_ channel: Channel) {
    let source = channel === pod ? registry : pod
    if channel.isCongested { source?.pauseReading() } else { source?.resumeReading() }
  }

  func closed(_ channel: Channel, because reason: ChannelCloseReason) {
    guard channel === pod else { return reject(because: reason) }
    pod = nil
    registry.take()?.abort()
    setTimeout(after: nil)
    gateway.connectionEnded(from: channel.peerAddress.host)
  }
}
