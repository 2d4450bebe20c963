/// An error in decoding a netlink reply.
public enum NetlinkError: Error, Hashable, CustomStringConvertible {
  case malformed

  public var description: String { "malformed netlink response from the kernel" }
}
