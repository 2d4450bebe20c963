import Base
import EventLoop
import Linux
import Netlink

/// Uses ARP to detect whether another host on the link has any of the given IPv4 addresses (RFC
/// 5227).
final class AddressConflictDetector: EventSource {
  let link: NetworkLink
  private let addresses: Set<IPv4Address>
  private let loop: EventLoop
  private let socket: EthernetSocket
  private let onConflict: (IPv4Address) -> Void

  /// The EtherType of ARP, followed by the hardware and protocol types and their address lengths.
  private static let header: [UInt8] = [8, 6, 0, 1, 8, 0, 6, 4]
  private static let framesPerIteration = 64

  /// `link` must be an Ethernet interface. The loop keeps the detector until `close`.
  init(
    _ addresses: Set<IPv4Address>, on link: NetworkLink, loop: EventLoop,
    onConflict: @escaping (IPv4Address) -> Void
  ) throws(Errno) {
    (self.link, self.loop, self.onConflict) = (link, loop, onConflict)
    self.addresses = addresses
    socket = try EthernetSocket(link: link.index, type: 0x0806)
    try loop.register(socket.rawValue, .readable, self)
  }

  /// Returns the addresses that other hosts are using. Blocks for up to 250 ms.
  static func addressesInUse(among addresses: Set<IPv4Address>, onLinkOf hostAddress: IPv4Address)
    throws
    -> Set<IPv4Address>
  {
    let link = try NetworkLink.findByAddress(hostAddress)
    guard link.hardwareAddress.count == 6 else { return [] }
    let loop = try EventLoop()
    var used: Set<IPv4Address> = []
    let detector = try AddressConflictDetector(addresses, on: link, loop: loop) { used.insert($0) }
    defer { detector.close() }
    detector.probe()
    _ = loop.run(atMost: .milliseconds(250)) { used == addresses }
    return used
  }

  /// Sends ARP probes. Their sender address is zero, so they change no ARP cache.
  func probe() {
    let (broadcast, request) = ([UInt8](repeating: 255, count: 6), [UInt8]([0, 1]))
    let zeros = [UInt8](repeating: 0, count: 10)
    let senderAddress = link.hardwareAddress
    for address in addresses {
      let target = SocketHost.v4(address.bits).octets
      let fields = [broadcast, senderAddress, Self.header, request, senderAddress, zeros, target]
      // A failure is ignored, because the caller repeats the probes.
      try? socket.send(Bytes(Array(fields.joined())))
    }
  }

  func close() { loop.deregister(socket.rawValue) }

  func handleReadiness(_ readiness: Epoll.Readiness) {
    for _ in 0..<Self.framesPerIteration {
      // Either no frame is waiting, or the link is down.
      guard let frame = try? socket.receive().array else { return }
      guard frame.count >= 42, frame[12..<20].elementsEqual(Self.header),
        !frame[22..<28].elementsEqual(link.hardwareAddress)
      else { continue }
      let sender = IPv4Address(bits: frame[28..<32].reduce(0) { $0 << 8 | UInt32($1) })
      if addresses.contains(sender) { onConflict(sender) }
    }
  }
}

extension LinkAddress {
  static func find(_ address: IPv4Address) throws(Errno) -> LinkAddress? {
    var kernel = try NetlinkSocket(.route)
    return try kernel.addresses(.v4).first { $0.address == .v4(address) }
  }
}

extension NetworkLink {
  static func findByAddress(_ address: IPv4Address) throws(Errno) -> NetworkLink {
    guard let entry = try LinkAddress.find(address) else { throw .addressUnavailable }
    var kernel = try NetlinkSocket(.route)
    return try kernel.reply(to: getRequest(index: entry.linkIndex), NetworkLink.init)
  }
}
