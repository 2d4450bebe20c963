import Base
import Testing

@testable import ClusterCore

private func address(_ last: UInt32) -> IPv4Address { IPv4Address(bits: 0x0A00_0000 + last) }

@Suite struct `A change of a host's record` {
  @Test func `a host cannot take another host's address, registration or pod range`() throws {
    var own = host("own", 1)
    own.uid = "1"
    let stored = HostList([own, host("h0", 10, .all)])
    let reserved = [IPv4Range(address(100), prefixLength: 32)]
    var desired = own
    for (last, error) in [
      (10, HostChangeError.addressInUse(address(10), by: "h0")),
      (UInt32(100), .addressReserved(address(100))),
    ] {
      desired.address = address(last)
      #expect(throws: error) { try stored.hostRecord(changedTo: desired, reserved: reserved) }
    }
    (desired.address, desired.podRangeIndex) = (address(2), 9)
    #expect(try stored.hostRecord(changedTo: desired, reserved: reserved).podRangeIndex == 0)
    desired.uid = "other"
    #expect(throws: HostChangeError.notRegistered("own")) {
      try stored.hostRecord(changedTo: desired, reserved: reserved)
    }
  }
}

@Suite struct `Host revocation` {
  @Test func `shared certificate CNs are revoked once no server uses them, and stay revoked`() {
    var (first, second) = (host("c1", 1, .all), host("c2", 2, .store))
    (first.uid, second.uid) = ("1", "2")
    let added = ["3": HostRevocation(of: host("c3", 3, .all), at: WallTime(milliseconds: 5))]
    var report = HostAgentReport(version: "1.0.0")
    report.hasHostCertificates = true
    var history = HostMembershipHistory()
    history.recordRevocations(added, hosts: HostList([first, second]), reports: ["1": report])
    #expect(history.revocations == added)
    history.recordRevocations(
      added, hosts: HostList([first, second]), reports: ["1": report, "2": report])
    history = HostMembershipHistory(history.json)
    history.recordRevocations(added, hosts: HostList([first, second]), reports: [:])
    #expect(history.revocations["3"]?.includesSharedNames == true)
  }
}
