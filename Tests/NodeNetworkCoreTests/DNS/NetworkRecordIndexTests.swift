import Base
import DNS
import NetworkModel
import Objects
import Testing

@testable import NodeNetworkCore

/// The zone's answers themselves are checked with dig, in Tests/EndToEnd/network/names.
@Suite struct `The index of cluster DNS names` {
  func change(_ random: inout PRNG) -> NetworkChange {
    func pick<Value>(_ values: Value...) -> Value { values[random.randomBelow(values.count)] }
    let service = ServiceName(namespace: pick("x", "y"), name: pick("a", "b"))
    let record = ServiceRecord(clusterIPs: pick([], [podAddress(1)], [podAddress(2)]))
    let endpoints = (0..<pick(0, 1, 3)).map { _ in
      EndpointsRecord.Endpoint(podAddress(pick(2, 3)), hostname: pick(nil, "h"))
    }
    let slice = EndpointsRecord(ports: [], endpoints: endpoints)
    return pick(
      .service(service, pick(nil, record)),
      .endpoints(service, slice: pick("1", "2"), pick(nil, slice)),
      .node(pick("m", "n"), pick(nil, NodeRecord(addresses: [podAddress(pick(1, 2))]))))
  }

  func answers(of index: NetworkRecordIndex) -> [Answer?] {
    var zone = ServerUnderTest().core.zone
    zone.index = index
    let names =
      ["x", "a.x", "h.a.x"].map { $0 + ".svc.cluster.local" }
      + (1...3).map { "\($0).0.244.10.in-addr.arpa" }
    return names.map { zone.answer(Question(name($0), .any)) }
  }

  @Test func `the index is the same whether built from changes, a full list or its saved file`()
    throws
  {
    var random = PRNG(seed: 10)
    var index = ServerUnderTest().core.zone.index
    var store = Dictionary(uniqueKeysWithValues: index.records.map { ($0.key, $0) })
    for round in 0..<300 {
      let change = change(&random)
      index.apply([change])
      store[change.key] = change
      let copy = try #require(NetworkRecordIndex(decoding: index.encoded()))
      for other in [NetworkRecordIndex(Array(store.values)), copy] {
        #expect(answers(of: other) == answers(of: index), "round \(round)")
        #expect(other.hasNode(at: podAddress(1)) == index.hasNode(at: podAddress(1)))
      }
    }
  }

  @Test func `a pod's hostname is always the first name for its address`() {
    let server = ServerUnderTest()
    var zone = server.core.zone
    for (service, hostname) in [("a", nil), ("b", "db-0")] {
      let service = ServiceName(namespace: "x", name: service)
      let endpoint = EndpointsRecord.Endpoint(podAddress(7), hostname: hostname)
      zone.index.apply([
        .service(service, ServiceRecord()),
        .endpoints(service, slice: "1", EndpointsRecord(ports: [], endpoints: [endpoint])),
      ])
    }
    server.core = NameServer(
      zone: zone, clientRanges: [IPRange(podAddress(0), prefixLength: 16)], seed: 1)
    for id: UInt16 in 0..<2 { server.send(Question(name("7.0.244.10.in-addr.arpa"), .ptr), id: id) }
    let names = ["db-0.b", "10-244-0-7.a"].map { name($0 + ".x.svc.cluster.local") }
    #expect(server.answers.map { $0.records.flatMap(\.data.names) } == [names, names])
  }

  @Test func `parent domains of a pod's reverse DNS name do not return NXDOMAIN`() {  // RFC 8020
    let zone = ServerUnderTest().core.zone
    func answer(_ text: String) -> Answer? {
      zone.answer(Question(name(text + ".in-addr.arpa"), .ns))
    }
    for parent in ["0.244.10", "244.10"] {
      #expect(answer(parent)?.code == .noError && answer(parent)?.records == [])
    }
    // These names belong to other zones, completely or in part.
    for foreign in ["10", "245.10", "x.244.10"] { #expect(answer(foreign) == nil) }
  }

  @Test func `a reverse DNS name maps to exactly one IP range`() {
    let ranges = ["2.0.192.in-addr": "192.0.2.0/24", "1.D.f.ip6": "fd10::/12", "ip6": "::/0"]
    for (text, range) in ranges { #expect(name(text + ".arpa").reversedRange == IPRange(range)) }
    let long = String(repeating: "0.", count: 33) + "ip6"
    for odd in ["02.in-addr", "256.in-addr", "1.1.1.1.1.in-addr", "fd.ip6", "+1.ip6", long] {
      #expect(name(odd + ".arpa").reversedRange == nil, "\(odd)")
    }
  }

  @Test func `a saved index that is truncated or modified anywhere is rejected`() {
    let copy = ServerUnderTest().core.zone.index.encoded()
    for offset in 0..<copy.count {
      var changed = copy.array
      changed[offset] ^= 1
      #expect(NetworkRecordIndex(decoding: Bytes(changed)) == nil)
      #expect(NetworkRecordIndex(decoding: copy.prefix(offset)) == nil)
    }
  }

  @Test func `random names in the cluster domain always get a conclusive answer`() {
    let fragments = [
      "svc", "pod", "dns", "br", "web", "_", "_tcp", "-", "--", "1-2-3-4", "é", "\0",
    ]
    var random = PRNG(seed: 11)
    let server = ServerUnderTest()
    for round in 0..<2000 {
      let labels = (0..<round % 5).map { _ in fragments[random.randomBelow(fragments.count)] + "." }
      let text = labels.joined() + ["", "br.pod.", "web.br.svc."][round % 3] + "cluster.local"
      #expect(server.query(text, RecordType(UInt16(round % 34)))?.isConclusive == true, "\(text)")
    }
  }
}
