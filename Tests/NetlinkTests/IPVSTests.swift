import Base
import Netlink
import Testing

/// The bytes were captured with strace between ipvsadm 1.31 and Linux 6.1, without the netlink
/// header and statistics. Tests/EndToEnd/network/ipvs.py verifies the written state with ipvsadm.
@Suite struct `IPVS messages` {
  private static let key = IPVSService.Key(endpoint(0x0A60_0007, 80), .tcp)
  private static let pod = endpoint(0x0AF4_0002, 8080)
  private static let hashing = IPVSService(
    key, scheduler: "mh", flags: [.fallback, .hashesPort, .spare], persistenceSeconds: 300)

  private static let familyResponse = "010200000900020049505653000000000600010020000000"
  private static let keyFields =
    "06000100020000000600020006000000140003000a6000070000000000000000000000000600040000500000"
  private static let podFields = "140001000af40002000000000000000000000000060002001f900000"
  private static let serviceResponse =
    "0101000054000100" + keyFields
    + "070006006d6800000c0007003b000000ffffffff080008002c01000008000900ffffffff"
  private static let limits =
    "05000d000000000006000e000000000006000f000000000008000500000000000800060000000000"
  private static let destinationResponse =
    "0501000078000200" + podFields + "08000300000000000800040000000000" + limits
    + "08000700000000000800080000000000080009000000000006000b0002000000"
  private static let listing: Bytes = """
    IP Virtual Server version 1.2.1 (size=4096)
    Prot LocalAddress:Port Scheduler Flags
      -> RemoteAddress:Port Forward Weight ActiveConn InActConn
    SCTP  0A600008:0009 rr
      -> 0AF40009:0009      Masq    1      0          0
    TCP  0A600007:0050 mh  persistent 75000 FFFFFFFF
      -> 0AF40002:1F90      Masq    0      0          0
    TCP  [fd00:0000:0000:0000:0000:0000:0000:0001]:0050 rr
      -> [fd00:0000:0000:0000:0000:0000:0000:0002]:0050      Masq    1      0          0
    UDP  C0000201:0035 wlc
      -> 0AF40103:0035      Route   7      0          0
    FWM  00000009 rr
      -> 0AF40104:0050      Masq    1      0          0
    """

  /// ipvsadm also sends fields that the kernel ignores, so each row lists the required fields.
  @Test func `commands encode the same fields as ipvsadm`() throws {
    let service = "01000054000180" + Self.keyFields
    let bare = service + "05000600000000000c00070000000000ffffffff080008000000000008000900ffffffff"
    func destination(_ methodAndWeight: String) -> String {
      bare + "6000028006000b0002000000" + Self.podFields + methodAndWeight + Self.limits
    }
    let (key, allFields): ([UInt16], [UInt16]) = ([1, 2, 3, 4], [1, 2, 3, 4, 6, 7, 8, 9])
    let table: [(command: IPVSCommand, needed: [[UInt16]], sent: String)] = [
      (
        .addService(IPVSService(Self.key, scheduler: "rr", flags: .spare)), [allFields],
        "01\(service)07000600727200000c00070020000000ffffffff080008000000000008000900ffffffff"
      ),
      (
        .setService(Self.hashing), [allFields],
        "02\(service)070006006d6800000c00070039000000ffffffff080008002c01000008000900ffffffff"
      ),
      (.deleteService(Self.key), [key], "03" + bare),
      (
        .addDestination(Self.key, Self.pod, weight: 1), [key, Array(1...6)],
        "05" + destination("08000300000000000800040001000000")
      ),
      (
        .setDestination(Self.key, Self.pod, weight: 0), [key, Array(1...6)],
        "06" + destination("08000300000000000800040000000000")
      ),
      (
        .deleteDestination(Self.key, Self.pod), [key, [1, 2]],
        "07" + destination("08000300030000000800040001000000")
      ),
    ]
    let batch = try IPVSRequestBuilder(message(Self.familyResponse)).encodeBatch(
      table.map(\.command)[...])
    let written = try NetlinkMessage.decodeAll(in: batch.bytes)
    #expect(written.map(\.type) == table.map { _ in 0x20 })
    for (row, ours) in zip(table, written) {
      let captured = try message(row.sent)
      // ipvsadm pads addresses to the IPv6 address length.
      let nests = try zip(captured.attributes(after: 4), row.needed).map { nest, needed in
        let fields = try nest.nestedAttributes().filter { needed.contains($0.type) }.map {
          $0.value.count == 16 ? NetlinkAttribute($0.type, bytes: $0.value.prefix(4)) : $0
        }
        return NetlinkAttribute(nest.type, nesting: fields)
      }
      let expected = NetlinkMessage(type: 0, header: captured.payload.prefix(4), nests)
      #expect(ours.payload == expected.payload, "\(row.command)")
    }
  }

  @Test func `responses and the listing are parsed to the values that ipvsadm shows`() throws {
    let draining = IPVSDestination(Self.pod, weight: 0)
    #expect(try IPVSService(message(Self.serviceResponse)) == Self.hashing)
    #expect(try IPVSDestination(message(Self.destinationResponse)) == draining)
    let unique = try #require(IPAddress("fd00::"))
    let expected: [IPVSService.Key: [IPVSDestination]] = [
      Self.key: [draining],
      .init(IPEndpoint(unique.advanced(by: 1), port: 80), .tcp): [
        .init(IPEndpoint(unique.advanced(by: 2), port: 80), weight: 1)
      ],
      .init(endpoint(0x0A60_0008, 9), .sctp): [.init(endpoint(0x0AF4_0009, 9), weight: 1)],
      .init(endpoint(0xC000_0201, 53), .udp): [
        .init(endpoint(0x0AF4_0103, 53), weight: 7, isTranslated: false)
      ],
    ]
    #expect(try IPVSProcFileParser.destinations(in: Self.listing) == expected)
  }

  @Test func `corrupted IPVS responses are rejected without a trap`() throws {
    let readers: [(Bytes, (NetlinkMessage) throws -> Any?)] = [
      (try message(Self.familyResponse).payload, { try IPVSRequestBuilder($0) }),
      (try message(Self.serviceResponse).payload, { try IPVSService($0) }),
      (try message(Self.destinationResponse).payload, { try IPVSDestination($0) }),
      (Self.listing, { try IPVSProcFileParser.destinations(in: $0.payload) }),
    ]
    var random = PRNG(seed: 1)
    for (allFields, read) in readers {
      var rejections = 0
      for round in 0..<1000 {
        var bytes = allFields.array
        if round.isMultiple(of: 4) { bytes.removeLast(random.randomBelow(bytes.count)) }
        for _ in 0..<3 {
          bytes[random.randomBelow(bytes.count)] = UInt8(random.randomBelow(1 << (round % 9)))
        }
        do { _ = try read(NetlinkMessage(type: 0, header: Bytes(bytes))) } catch { rejections += 1 }
      }
      #expect((1..<1000).contains(rejections))
    }
  }

  private func message(_ payload: String) throws -> NetlinkMessage {
    NetlinkMessage(type: 0, header: try #require(Hex.decode(payload)))
  }
}

private func endpoint(_ bits: UInt32, _ port: UInt16) -> IPEndpoint {
  IPEndpoint(IPAddress(.v4, bits: UInt128(bits)), port: port)
}
