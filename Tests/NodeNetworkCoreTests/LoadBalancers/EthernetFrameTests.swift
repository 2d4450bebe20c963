import Base
import Testing

@testable import NodeNetworkCore

/// Tests/EndToEnd/network/cluster/test_balancers.py checks the responses against real Linux
/// requests.
@Suite struct `Load balancer frames` {
  private let macAddress: [UInt8] = [2, 0, 0, 0, 0, 1]
  private let addresses = ["192.0.2.7", "2001:db8::7"].compactMap { IPAddress($0) }

  @Test func `a long heartbeat is split into frames that fit every link`() {
    let statuses = (0..<100).map {
      LoadBalancerHeartbeat.AddressStatus(
        address: addresses[1].advanced(by: UInt128($0)), term: .max, isHolder: $0 < 50)
    }
    let frames = LoadBalancerHeartbeat(node: String(repeating: "n", count: 253), statuses: statuses)
      .frames(
        from: macAddress)
    #expect(frames.allSatisfy { $0.payload.count <= 1280 })
    let padded = frames.compactMap { EthernetFrame(Bytes($0.bytes.array + [0, 0])) }
    #expect(padded.flatMap { LoadBalancerHeartbeat($0)?.statuses ?? [] } == statuses)
  }

  @Test func `an address announcement is not parsed as a request, so it gets no reply`() {
    for address in addresses {
      #expect(NeighbourRequest(.announcement(address, at: macAddress)) == nil)
    }
  }

  @Test func `a neighbor solicitation is accepted only if it is complete with a valid checksum`() {
    var packet = EthernetFrame.announcement(addresses[1], at: macAddress).payload
    func requestedAddress(_ packet: [UInt8]) -> IPAddress? {
      NeighbourRequest(
        EthernetFrame(kind: .ipv6, destination: macAddress, source: macAddress, payload: packet))?
        .address
    }
    // Decrement the type, and compensate for it in the checksum with a reserved byte.
    (packet[40], packet[46]) = (135, 1)
    #expect(requestedAddress(packet) == addresses[1])
    for offset in 4..<packet.count {
      var corrupted = packet
      corrupted[offset] ^= 1
      #expect(
        requestedAddress(corrupted) == nil && requestedAddress(Array(packet[..<offset])) == nil,
        "at \(offset)")
    }
  }

  @Test func `a truncated heartbeat is rejected`() {
    let heartbeat = LoadBalancerHeartbeat(
      node: "n1", statuses: addresses.map { .init(address: $0, term: 300, isHolder: true) })
    let bytes = heartbeat.frames(from: macAddress)[0].bytes
    for length in 0..<bytes.count {
      #expect(EthernetFrame(bytes.prefix(length)).flatMap(LoadBalancerHeartbeat.init) == nil)
    }
  }
}
