import Base
import Testing

@testable import NodeNetworkCore

/// Tests/EndToEnd/network/cluster/test_balancers.py lets Linux ask, and judge the answers.
@Suite struct `Frames of load balancers` {
  private let station: [UInt8] = [2, 0, 0, 0, 0, 1]
  private let addresses = ["192.0.2.7", "2001:db8::7"].compactMap { IPAddress($0) }

  @Test func `a long beat is cut into frames that fit every link`() {
    let stands = (0..<100).map {
      Beat.Stand(address: addresses[1].advanced(by: UInt128($0)), term: .max, holds: $0 < 50)
    }
    let frames = Beat(node: String(repeating: "n", count: 253), stands: stands).frames(
      from: station)
    #expect(frames.allSatisfy { $0.payload.count <= 1280 })
    let padded = frames.compactMap { Frame(Bytes($0.bytes.array + [0, 0])) }
    #expect(padded.flatMap { Beat($0)?.stands ?? [] } == stands)
  }

  @Test func `an announcement is no question, so that two holders do not answer each other`() {
    for address in addresses {
      #expect(NeighbourRequest(.announcing(address, at: station)) == nil)
    }
  }

  @Test func `of all forms of a solicitation only the whole one with its checksum counts`() {
    var packet = Frame.announcing(addresses[1], at: station).payload
    func asked(_ packet: [UInt8]) -> IPAddress? {
      NeighbourRequest(Frame(kind: .ipv6, target: station, source: station, payload: packet))?
        .address
    }
    // The type is one less, and a reserved byte makes up for it in the sum.
    (packet[40], packet[46]) = (135, 1)
    #expect(asked(packet) == addresses[1])
    for offset in 4..<packet.count {
      var damaged = packet
      damaged[offset] ^= 1
      #expect(asked(damaged) == nil && asked(Array(packet[..<offset])) == nil, "at \(offset)")
    }
  }

  @Test func `a beat that is cut short is none`() {
    let beat = Beat(
      node: "n1", stands: addresses.map { .init(address: $0, term: 300, holds: true) })
    let bytes = beat.frames(from: station)[0].bytes
    for length in 0..<bytes.count { #expect(Frame(bytes.prefix(length)).flatMap(Beat.init) == nil) }
  }
}
