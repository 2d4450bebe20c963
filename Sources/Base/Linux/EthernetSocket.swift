public import Base
internal import CLinux

// Safety: the kernel reads the arrays during the calls, and their lengths are checked before.

/// A non-blocking socket for raw Ethernet frames of one type on one link. The frames bypass IP
/// firewalls. For IPv6, it receives only neighbour solicitations.
public struct EthernetSocket: ~Copyable {
  private let descriptor: FileDescriptor
  private let link: Int32

  private static let frameBytesMax = 1518

  public init(link: UInt32, type: UInt16) throws(Errno) {
    let number = try checkErrno(clinux_frame_open(Int32(link), type))
    descriptor = FileDescriptor(owning: number)
    self.link = Int32(link)
  }

  public var rawValue: Int32 { descriptor.rawValue }

  /// Joins a multicast hardware address, so that its frames are also received.
  public func joinMulticastGroup(_ group: [UInt8]) throws(Errno) {
    precondition(group.count == 6, "a hardware address has six bytes")
    try checkErrno(unsafe clinux_frame_join(rawValue, link, group))
  }

  public func send(_ frame: Bytes) throws(Errno) { _ = try descriptor.writeSome(frame) }

  /// Throws `wouldBlock` if no frame is pending.
  public func receive() throws(Errno) -> Bytes { try descriptor.read(Self.frameBytesMax) }
}

/// Keeps the host in an IPv6 multicast group on one link for the lifetime of this object. Switches
/// with MLD snooping send a group's packets only to its members.
public final class MulticastGroupMembership {
  private let descriptor: FileDescriptor

  public init(_ group: IPv6Address, link: UInt32) throws(Errno) {
    let number = try checkErrno(unsafe clinux_group_open(Int32(link), IPAddress.v6(group).octets))
    descriptor = FileDescriptor(owning: number)
  }
}
