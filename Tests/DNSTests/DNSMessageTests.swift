import Base
import DNS
import Testing

@Suite struct `DNS messages` {
  /// These two messages were written by dnspython 2.9.
  static let query =
    "12340100000100000000000103577757074578616d706c65047465737400000100010000291000000080000000"
  static let response = """
    12348180000100020001000203577757074578616d706c6504746573740000010001c00c000500010000012c0007\
    0465646765c010c02e00010001000111700004c0000207c01000060001000000050020026e73c01004726f6f74c010\
    0000000100001c20000007080001518000000009c02e001c000100000001001020010db80000000000000000000000\
    0700002904d0000080000000
    """

  func bytes(_ hex: String) throws -> Bytes { try #require(Hex.decode(hex.filter { $0 != " " })) }
  func name(_ text: String) throws -> DomainName { try #require(DomainName(text)) }

  @Test func `a response is encoded byte for byte as dnspython encodes it`() throws {
    let edge = try name("edge.Example.test")
    let soa = try RecordData.soa(
      server: name("ns.Example.test"), mailbox: name("root.Example.test"), negativeSeconds: 9)
    var answer = Answer(.noError)
    answer.records = [
      ResourceRecord(try name("WwW.Example.test"), ttlSeconds: 300, .cname(edge)),
      ResourceRecord(edge, ttlSeconds: 70000, .a(IPv4Address(bits: 0xC000_0207))),
    ]
    answer.authorities = [ResourceRecord(try name("Example.test"), ttlSeconds: 5, soa)]
    answer.additionals = [
      ResourceRecord(edge, ttlSeconds: 1, .aaaa(IPv6Address(high: 0x2001_0DB8 << 32, low: 7)))
    ]
    let response = try DNSMessage(decoding: bytes(Self.query)).response(answer)
    #expect(Hex.encode(response.encoded()) == Self.response)
    #expect(try DNSMessage(decoding: bytes(Self.response)) == response)
  }

  @Test func `a response is marked as truncated only if answer records are dropped`() throws {
    let query = try DNSMessage(decoding: bytes(Self.query))
    let owner = try name("WwW.Example.test")
    let many = (0..<40).map { ResourceRecord(owner, ttlSeconds: 1, .a(IPv4Address(bits: $0))) }
    var answer = Answer(.noError, records: many)
    let cut = try DNSMessage(decoding: query.response(answer).encoded(bytesMax: 512))
    // Header and question take 34 bytes, EDNS 11, and each record 16.
    #expect(cut.answer.records == Array(many.prefix(29)))
    #expect(cut.flags.contains(.truncated) && cut.edns != nil)
    (answer.records, answer.additionals) = ([many[0]], many)
    let lean = try DNSMessage(decoding: query.response(answer).encoded(bytesMax: 512))
    #expect(lean == query.response(Answer(.noError, records: [many[0]])))
  }

  @Test func `authority records are dropped from a large answer, but required in a referral`()
    throws
  {
    let query = try DNSMessage(decoding: bytes(Self.query))
    let owner = try name("WwW.Example.test")
    let servers = try (0..<40).map { ResourceRecord(owner, ttlSeconds: 1, .ns(try name("n\($0)"))) }
    let records = [ResourceRecord(owner, ttlSeconds: 1, .a(IPv4Address(bits: 1)))]
    func sent(_ answer: Answer) throws -> DNSMessage {
      try DNSMessage(decoding: query.response(answer).encoded(bytesMax: 512))
    }
    let lean = try sent(Answer(.noError, records: records, authorities: servers))
    #expect(lean == query.response(Answer(.noError, records: records)))
    #expect(try sent(Answer(.noError, authorities: servers)).flags.contains(.truncated))
  }

  @Test func `the target of an SRV record is not compressed`() throws {  // RFC 2782
    let target = try name("a")
    let data = RecordData.srv(priority: 1, weight: 2, port: 3, target: target)
    let answer = Answer(.noError, records: [ResourceRecord(target, ttlSeconds: 0, data)])
    let encoded = DNSMessage(id: 0, flags: []).response(answer).encoded()
    #expect(Hex.encode(encoded).hasSuffix("0009000100020003016100"))
  }

  @Test func `malformed messages are rejected`() throws {  // RFC 9267
    let (question, opt) = ("0001 0000 0000 0000", "00 0029 0200 00000000 0000")
    let table: [(String, DNSError)] = [
      (question + "c00c", .badPointer(offset: 12)),
      (question + "c00e 00", .badPointer(offset: 12)),
      (question + "0161 c00c", .nameTooLong(offset: 12)),
      (question + "40", .badLabel(offset: 12)),
      (question + "0361", .endsEarly),
      ("0002 0000 0000 0000", .severalQuestions),
      ("0000 ffff 0000 0000", .endsEarly),
      ("0000 0001 0000 0000 00 0005 0001 00000000 0001 016100", .endsEarly),
      ("0000 0000 0000 0002" + opt + opt, .badEDNS),
    ]
    for (hex, error) in table {
      let message = try bytes("0000 0000" + hex)
      #expect(throws: error, "\(hex)") { try DNSMessage(decoding: message) }
    }
  }

  @Test func `a mutated message is either rejected or survives a round trip`() throws {
    var random = PRNG(seed: 53)
    let samples = try [Self.query, Self.response].map { try bytes($0).array }
    var readCount = 0
    for round in 0..<20_000 {
      var octets = samples[round % 2]
      for _ in 0...random.randomBelow(3) {
        let (place, octet) = (random.randomBelow(octets.count), UInt8(random.next() & 255))
        switch random.randomBelow(6) {
        case 0: octets.remove(at: place)
        case 1: octets.insert(octet, at: place)
        case 2: octets[place] = 0xC0
        default: octets[place] = octet
        }
      }
      guard let message = try? DNSMessage(decoding: Bytes(octets)) else { continue }
      readCount += 1
      try #require(try DNSMessage(decoding: message.encoded()) == message, "round \(round)")
    }
    #expect(readCount > 2000)
  }

  @Test func `names are compared by complete labels, and have length limits`() throws {
    #expect(
      try name("Web.Cluster.LOCAL.").relativeName(in: name("cluster.local"))?.labels == ["web"])
    #expect(try name("x\u{7}cluster.local").relativeName(in: name("cluster.local")) == nil)
    #expect(try name("local").relativeName(in: name("cluster.local")) == nil)
    let longest = String(repeating: "a.", count: 127)
    #expect(try name(longest).appending(name("a")) == nil)
    for text in ["", ".", "a..b", "a" + longest, String(repeating: "a", count: 64)] {
      #expect(DomainName(text) == nil, "\(text)")
    }
  }

  @Test func `a TCP stream yields the same messages however it is split`() throws {
    let stream = try bytes("0002 6162 0000 0001 63 0005 64")
    for cut in 0...stream.count {
      var (frames, found) = (DNSStreamFramer(), [String]())
      for part in [stream.prefix(cut), stream.dropFirst(cut)] {
        frames.append(part)
        while let message = frames.nextMessage() { found.append(message.text) }
      }
      #expect(found == ["ab", "", "c"])
    }
  }
}
