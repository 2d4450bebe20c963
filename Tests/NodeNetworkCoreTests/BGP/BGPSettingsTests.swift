import Base
import NodeNetworkCore
import Testing

@Suite struct `BGP peers` {
  @Test(arguments: ["192.0.2.1=1", "fd00::1=4294967294"])
  func `a BGP peer is printed as it was parsed`(text: String) {
    #expect(BGPPeer(text)?.description == text)
  }

  @Test(arguments: [
    "", "=", "192.0.2.1", "192.0.2.1=0", "192.0.2.1=23456", "192.0.2.1=4294967295", "192.0.2.1=1=2",
    "192.0.2.1=1;", "192.0.2.1=1\n", "router=1", "127.0.0.1=1", "224.0.0.1=1", "fe80::1=1",
  ])
  func `a peer that is not a unicast address with an AS number is rejected`(text: String) {
    #expect(BGPPeer(text) == nil)
  }
}
