import Linux
import Testing

@Suite struct `Address parsing and formatting` {
  // RFC 5952 sections 1, 2.1, 4 and 5; RFC 4291 section 2.2.
  @Test(arguments: [
    ("2001:db8:0:0:1:0:0:1", "2001:db8::1:0:0:1"), ("2001:0db8::0001", "2001:db8::1"),
    ("2001:db8:0:1:1:1:1:1", "2001:db8:0:1:1:1:1:1"), ("2001:DB8::1", "2001:db8::1"),
    ("2001:0:0:1:0:0:0:1", "2001:0:0:1::1"), ("0:0:0:0:0:0:0:1", "::1"),
    ("0:0:0:0:0:0:0:0", "::"), ("1::", "1::"), ("::ffff:192.0.2.1", "::ffff:192.0.2.1"),
    ("FF01:0:0:0:0:0:0:101", "ff01::101"), ("192.0.2.33", "192.0.2.33"), ("0.0.0.0", "0.0.0.0"),
    ("255.255.255.255", "255.255.255.255"), ("1:2:3:4:5:6:7:8", "1:2:3:4:5:6:7:8"),
    ("1:2:3:4:5:6:7::", "1:2:3:4:5:6:7:0"),
  ])
  func `a valid address is parsed and formatted in canonical form`(
    _ text: String, _ canonical: String
  ) {
    #expect(SocketHost(text)?.description == canonical)
  }

  @Test(arguments: [
    "", "1", "1.2.3", "1.2.3.4.5", "256.1.1.1", "01.2.3.4", "1.2.3.+4", "a.b.c.d", ":", ":::",
    "1::2::3", "12345::", "g::", "1:2:3:4:5:6:7", "1:2:3:4:5:6:7:8:9", "1:2:3:4:5:6:7:8::",
    "::1.2.3", "1.2.3.4::", "::1 ", "[::1]", "fe80::1%eth0", "-1::", "::+1", " 1.2.3.4", "１.2.3.4",
  ])
  func `an invalid address is rejected`(_ text: String) {
    #expect(SocketHost(text) == nil)
  }

  @Test func `octets are in network order`() {
    #expect(SocketHost("192.0.2.33")?.octets == [192, 0, 2, 33])
    #expect(SocketHost("::102")?.octets == Array(repeating: 0, count: 14) + [1, 2])
  }

  @Test func `a socket address has brackets only around an IPv6 host`() {
    #expect(SocketAddress(.loopbackV6, port: 2379).description == "[::1]:2379")
    #expect(SocketAddress(.loopbackV4, port: 2379).description == "127.0.0.1:2379")
  }

  @Test func `localhost resolves to both loopback addresses without a resolver`() throws {
    let found = try HostNameResolver.resolve("localhost", port: 7)
    #expect(
      found == [SocketAddress(.loopbackV4, port: 7), SocketAddress(.loopbackV6, port: 7)])
  }

  @Test func `resolving an invalid name fails with a reason`() {
    // RFC 6761 section 6.4: `invalid.` never resolves.
    do {
      let found = try HostNameResolver.resolve("nothing.invalid", port: 1)
      Issue.record("resolved to \(found)")
    } catch .failed(let host, let reason) {
      #expect(host == "nothing.invalid" && !reason.isEmpty)
    } catch {
      Issue.record("\(error)")
    }
  }
}
