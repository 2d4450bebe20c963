import Base
import Linux
import Netlink
import Testing

@Suite struct `A netlink socket` {
  @Test func `a rejected request includes the kernel's error message`() throws {
    var kernel = try NetlinkSocket(.route)
    // RTM_GETLINK with a one-byte IFLA_MTU, for which the kernel's policy requires four bytes.
    let request = NetlinkMessage(
      type: 18, header: Bytes([UInt8](repeating: 0, count: 16)),
      [NetlinkAttribute(4, number: UInt8(1))])
    do {
      _ = try kernel.reply(to: request)
      Issue.record("the kernel took the request")
    } catch {
      #expect("\(error)" == "Numerical result out of range (Attribute failed policy validation)")
      #expect(error == Errno(rawValue: 34))
    }
    #expect(try kernel.link(named: "lo")?.index == NetworkLink.loopbackIndex)
  }
}
