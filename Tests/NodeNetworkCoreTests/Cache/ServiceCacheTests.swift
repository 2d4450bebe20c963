import Base
import NetworkModel
import NodeNetworkCore
import Objects
import Testing

@Suite struct `The proxy's disk cache` {
  private var writer = ServiceCacheWriter(node: "n1", boot: "first")
  private var file = Bytes()
  private let ports = [NamedPort(number: 80)]

  private func address(_ number: Int) -> IPAddress { .v4(IPv4Address(bits: UInt32(number))) }

  /// Addresses below 100 are on this node.
  private func slice(_ service: Int, _ addresses: Int...) -> NetworkChange {
    let endpoints = addresses.map {
      EndpointsRecord.Endpoint(address($0), node: $0 < 100 ? "n1" : "n2")
    }
    return .endpoints(
      ServiceName(namespace: "default", name: "s\(service)"), slice: "a",
      EndpointsRecord(ports: ports, endpoints: endpoints))
  }

  private func pod(_ number: Int, listens: Bool = true) -> LocalPod {
    LocalPod(addresses: [address(number)], listeningPorts: listens ? [.tcp: [80]] : [:])
  }

  /// Returns the number of bytes written.
  @discardableResult
  private mutating func save(_ changes: [NetworkChange], pods: [String: LocalPod] = [:]) -> Int {
    writer.apply(NetworkChangeBatch(changes, revision: 1))
    if writer.beginReadingPods() { writer.setPods(pods) }
    switch writer.nextWrite() {
    case nil: return 0
    case .replace(let bytes):
      file = bytes
      return bytes.count
    case .append(let bytes):
      file = Bytes(joining: [file, bytes])
      return bytes.count
    }
  }

  private func load(_ bytes: Bytes) -> Set<NetworkChange>? {
    guard var cached = CachedServices(decoding: bytes, boot: "first") else { return nil }
    return Set(cached.takeUpdatedRecords(for: [:]).changes)
  }

  @Test mutating func `a change writes only its own data, and the file size stays bounded`() {
    var expected = (0..<5000).map { slice($0, 100) }
    let fullSize = save(expected)
    var (random, written) = (PRNG(seed: 1), 0)
    for round in 0..<12_000 {
      let index = Int(random.next() % 5000)
      expected[index] = slice(index, 101 + round)
      written += save([expected[index]])
    }
    #expect(written / 12_000 < 200 && file.count < 3 * fullSize)
    let removed = expected.removeLast()
    save([NetworkChange(removing: removed.key)])
    #expect(load(file) == Set(expected))
  }

  @Test mutating func `a cache with any corrupt byte loads as an earlier state or not at all`() {
    save([slice(1, 100)])
    let firstBlockEnd = file.count
    save([slice(1, 101)])
    for offset in 0..<file.count {
      var flipped = file.array
      flipped[offset] ^= 0x40
      let hole = file.prefix(offset).array + [UInt8](repeating: 0, count: 16)
      for damaged in [Bytes(flipped), Bytes(hole)] where !damaged.hasPrefix(file) {
        #expect(CachedServices(decoding: damaged, boot: "first")?.isIntact != true)
        #expect(load(damaged) == (offset < firstBlockEnd ? nil : [slice(1, 100)]), "\(offset)")
      }
    }
  }

  /// The checksum is recomputed, so that the changes reach the parsers of keys and records.
  @Test(arguments: UInt64(0)..<20)
  mutating func `random changes with a valid checksum do not crash the decoder`(seed: UInt64) throws
  {
    save([slice(1, 1, 100), slice(2, 2)], pods: ["a": pod(1), "b": pod(2)])
    let header = Bytes("keelson cache 1\n")
    var reader = ByteReader(file.dropFirst(header.count))
    let original = try reader.readLengthPrefixed().array
    var (random, accepted) = (PRNG(seed: seed), 0)
    for _ in 0..<500 {
      var body = original
      for _ in 0...random.randomBelow(2) {
        let offset = random.randomBelow(body.count)
        switch random.randomBelow(8) {
        case 0: body.insert(UInt8(random.randomBelow(256)), at: offset)
        case 1: body.remove(at: offset)
        case 2: body[offset] = 0xFF
        case 3: body[offset] = body[random.randomBelow(body.count)]
        default: body[offset] ^= 1 << UInt8(random.randomBelow(8))
        }
      }
      var block = ByteBuffer()
      block.write(prefixed: Bytes(body))
      block.write(littleEndian: ~CRC32C.checksum(Bytes(body)))
      let damaged = Bytes(joining: [header, block.take()])
      guard var cached = CachedServices(decoding: damaged, boot: "second") else { continue }
      accepted += 1
      let pods = ["a": pod(2), "b": pod(1)]
      #expect(cached.takeUpdatedRecords(for: pods).changes.count <= 2)
      #expect(cached.takeUpdatedRecords(for: pods).changes.isEmpty)
    }
    #expect((1..<500).contains(accepted))
  }

  @Test mutating func `the cache keeps all endpoints when only the proxy restarts`() throws {
    save([slice(1, 1, 100)], pods: ["a": pod(1)])
    var cached = try #require(CachedServices(decoding: file, boot: "first"))
    #expect(
      cached.takeUpdatedRecords(for: ["a": pod(1, listens: false)]).changes == [slice(1, 1, 100)])
  }

  @Test mutating func `the cache maps pods to their new addresses after a reboot`() throws {
    save([slice(1, 1, 100), slice(2, 2)], pods: ["a": pod(1), "b": pod(2)])
    var cached = try #require(CachedServices(decoding: file, boot: "second"))
    #expect(cached.takeUpdatedRecords(for: [:]).changes == [slice(1, 100), slice(2)])
    // Each pod now has the address that the other one had.
    #expect(
      cached.takeUpdatedRecords(for: ["a": pod(2, listens: false), "b": pod(1)]).changes == [
        slice(2, 1)
      ])
    #expect(cached.takeUpdatedRecords(for: ["a": pod(2), "b": pod(1)]).changes == [slice(1, 2)])
    let listed = cached.replaceCachedRecords(
      with: NetworkChangeBatch([slice(1, 2, 101)], revision: 9))
    #expect(listed.changes == [NetworkChange(removing: slice(2).key), slice(1, 2, 101)])
  }
}
