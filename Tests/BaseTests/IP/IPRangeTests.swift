import Base
import Testing

@Suite struct `IP ranges of both families` {
  @Test(arguments: [
    ("10.244.7.7/20", "10.244.0.0", "10.244.15.255"), ("1.2.3.4/0", "0.0.0.0", "255.255.255.255"),
    ("1.2.3.4/32", "1.2.3.4", "1.2.3.4"), ("FD00::1/128", "fd00::1", "fd00::1"),
    ("fd00:0:0:1ff::9/57", "fd00:0:0:180::", "fd00::1ff:ffff:ffff:ffff:ffff"),
    ("1::/0", "::", "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"),
  ])
  func `a range contains its first and its last address`(
    text: String, first: String, last: String
  ) throws {
    let range = try #require(IPRange(text))
    #expect(["\(range.first)", "\(range.last)"] == [first, last])
    #expect(range.contains(range.first) && range.contains(range.last))
    #expect(range.contains(range.last.advanced(by: 1)) == (range.prefixLength == 0))
    #expect(IPAddress(octets: range.last.octets) == range.last)
  }

  @Test func `IPv4 and IPv6 ranges never overlap`() {
    #expect(!IPRange(all: .v4).overlaps(IPRange(all: .v6)))
  }

  @Test func `ranges are parsed strictly and divided into subnets`() {
    #expect(["::", "::/129", "1.2.3.4/33", "::/+1", "[::]/0"].compactMap { IPRange($0) }.isEmpty)
    let parts = [0, 255, 256, -1].map { IPRange("fd00::/56")?.subnet($0, prefixLength: 64) }
    #expect(parts.map { $0?.description } == ["fd00::/64", "fd00:0:0:ff::/64", nil, nil])
  }

  @Test func `loopback, link-local, multicast and unspecified addresses are not unicast`() {
    let others = ["0.0.0.0", "127.0.0.1", "224.0.0.1", "::", "::1", "fe80::1", "ff02::1"]
    let unicast = ["192.0.2.1", "2001:db8::1", "fd00::1"]
    #expect((others + unicast).filter { IPAddress($0)?.isUnicast != false } == unicast)
  }
}
