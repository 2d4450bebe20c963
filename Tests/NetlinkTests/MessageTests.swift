import Base
import Netlink
import Testing

/// The bytes were captured with strace between iproute2 6.1 and Linux 6.18; `v0` had index 7.
/// Tests/EndToEnd/containers/test_network.py verifies the other requests with `ip`.
@Suite struct `Netlink messages` {
  private static let sequence: UInt32 = 0x6B2D_BDB7
  private static let pod = IPAddress(.v4, bits: 0x0AF4_0002)
  /// `ip route get 198.51.100.1` after `ip route add default via 10.244.0.2 mtu 1300`.
  private static let routeResponse =
    "7400000018000000b7bd2d6b9b4c000002200000fe0000010002000008000f00fe00000008000100c6336401"
    + "0800040007000000080005000af400020c0008000800020014050000080019000000000024000c00"
    + "0200000000000000000000000000000000000000000000000000000000000000"

  @Test func `requests are encoded to the same bytes that ip sends`() {
    var unreachable = NetworkRoute(to: IPAddress(.v4, bits: 0x0AF4_0000), prefixLength: 24)
    (unreachable.kind, unreachable.metric) = (.unreachable, 77)
    let table: [(command: String, request: NetlinkMessage, head: String, payload: String)] = [
      (
        "link set v0 up", NetworkLink.linkUpRequest(index: 7),
        "2000000010000500", "00000000070000000100000001000000"
      ),
      (
        "route add 10.244.0.2/32 dev v0 proto static",
        NetworkRoute(to: Self.pod, prefixLength: 32, linkIndex: 7).addition,
        "2c00000018000506", "02200000fe04fd0100000000080001000af400020800040007000000"
      ),
      (
        "route add 10.1.0.0/16 via 10.244.0.2 dev v0 proto static",
        NetworkRoute(
          to: IPAddress(.v4, bits: 0x0A01_0000), prefixLength: 16, via: Self.pod, linkIndex: 7
        ).addition,
        "3400000018000506",
        "02100000fe04000100000000080001000a010000080005000af400020800040007000000"
      ),
      (
        "route add unreachable 10.244.0.0/24 metric 77 proto static", unreachable.addition,
        "2c00000018000506", "02180000fe04000700000000080001000af40000080006004d000000"
      ),
    ]
    for row in table {
      var request = row.request
      request.sequence = Self.sequence
      request.flags.formUnion([.request, .acknowledge])
      let expected = row.head + "b7bd2d6b00000000" + row.payload
      #expect(Hex.encode(request.encoded) == expected, "ip \(row.command)")
    }
  }

  @Test func `a route, an acknowledgement and an error response are distinguished`() throws {
    let accepted = "2400000002000001b7bd2d6b764c0000000000002000000010000500b7bd2d6b00000000"
    let rejected =
      "4000000002000000b7bd2d6ba24c0000efffffff2c00000018000506b7bd2d6b00000000"
      + "02200000fe03fd0100000000080001000af400020800040007000000"
    let datagram = try #require(Hex.decode(Self.routeResponse + accepted + rejected))
    let messages = try NetlinkMessage.decodeAll(in: datagram)
    let verdicts = try messages.map { try $0.statusCode() }
    #expect(verdicts == [nil, 0, 17])
    let route = try #require(try NetworkRoute(messages[0]))
    #expect("\(route.destination)/\(route.prefixLength)" == "198.51.100.1/32")
    #expect(route.gateway == Self.pod)
    #expect([route.linkIndex, route.mtu] == [7, 1300])
  }

  @Test func `corrupted netlink responses are rejected without a trap`() throws {
    let intact = try #require(Hex.decode(Self.routeResponse)).array
    var random = PRNG(seed: 1)
    var errors: Set<NetlinkError> = []
    for round in 0..<4000 {
      var bytes = Array(intact.prefix(8 + random.randomBelow(intact.count)))
      bytes[0] = UInt8(bytes.count)
      for _ in 0..<3 {
        bytes[random.randomBelow(bytes.count)] = UInt8(random.randomBelow(1 << (round % 9)))
      }
      do throws(NetlinkError) {
        for message in try NetlinkMessage.decodeAll(in: Bytes(bytes)) {
          switch round % 4 {
          case 0: _ = try (message.statusCode(), message.extendedErrorMessage())
          case 1: _ = try NetworkRoute(message)
          case 2: _ = try NetworkLink(message)
          default: _ = try ConntrackEntry(message)
          }
        }
      } catch {
        errors.insert(error)
      }
    }
    #expect(errors == [.malformed])
  }
}
