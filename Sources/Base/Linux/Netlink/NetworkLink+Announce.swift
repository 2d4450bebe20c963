public import Base
internal import CLinux
public import Netlink

extension NetworkLink {
  private static let arpEtherType: Int32 = 0x0806

  /// Sends an ARP announcement (RFC 5227 section 2.3) that this device now has the address. Does
  /// nothing on a non-Ethernet device.
  public func sendGratuitousARP(_ address: IPv4Address) throws(Errno) {
    guard hardwareAddress.count == 6 else { return }
    let octets = SocketHost.v4(address.bits).octets
    let requestForIPv4OverEthernet: [UInt8] = [0, 1, 8, 0, 6, 4, 0, 1]
    let unknownHardwareAddress = [UInt8](repeating: 0, count: 6)
    let packet =
      requestForIPv4OverEthernet + hardwareAddress + octets + unknownHardwareAddress + octets
    // Safety: the kernel reads the array during the call.
    try checkErrno(unsafe clinux_broadcast(Int32(index), Self.arpEtherType, packet, packet.count))
  }
}
