import Base
import EventLoop
import Linux
import Netlink

/// Detects by ARP whether another host on the link has an IPv4 address (RFC 5227).
final class AddressConflictDetector: EventSource {
  let link: NetworkLink
  private let address: [UInt8]
  private let loop: EventLoop
  private let socket: FrameSocket
  private let onConflict: () -> Void

  /// The EtherType of ARP, followed by the hardware and protocol types and their address lengths.
  private static let header: [UInt8] = [8, 6, 0, 1, 8, 0, 6, 4]
  private static let framesPerIteration = 64

  /// `link` must be an Ethernet interface. The loop keeps the detector until `close`.
  init(
    _ address: IPv4Address, on link: NetworkLink, loop: EventLoop,
    onConflict: @escaping () -> Void
  ) throws(Errno) {
    (self.link, self.loop, self.onConflict) = (link, loop, onConflict)
    self.address = SocketHost.v4(address.bits).octets
    socket = try FrameSocket(link: link.index, type: 0x0806)
    try loop.register(socket.rawValue, .readable, self)
  }

  /// Sends an ARP probe. Its sender address is zero, so it changes no ARP cache.
  func probe() {
    let (broadcast, request) = ([UInt8](repeating: 255, count: 6), [UInt8]([0, 1]))
    let zeros = [UInt8](repeating: 0, count: 10)
    let own = link.hardwareAddress
    // The next tick sends another probe.
    try? socket.send(
      Bytes(Array([broadcast, own, Self.header, request, own, zeros, address].joined())))
  }

  func close() { loop.deregister(socket.rawValue) }

  func ready(_ readiness: Epoll.Readiness) {
    for _ in 0..<Self.framesPerIteration {
      // Either no frame is waiting, or the link is down.
      guard let frame = try? socket.receive().array else { return }
      guard frame.count >= 42, frame[12..<20].elementsEqual(Self.header),
        frame[28..<32].elementsEqual(address), !frame[22..<28].elementsEqual(link.hardwareAddress)
      else { continue }
      onConflict()
    }
  }
}
