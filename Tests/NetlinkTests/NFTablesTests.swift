import Base
import Netlink
import Testing

/// The kernel dumps a table as the messages that would create it, so a transaction serves as a dump
/// here. `Tests/EndToEnd/network/ruleset.py` verifies the bytes against `nft` and the kernel.
@Suite struct `Parsing nftables dumps` {
  private let map = NFTSet("map", key: [.sourceAddress, .transport], value: [.destinationAddress])
  private let elements = (0..<UInt32(3)).map { IPAddress(.v4, bits: UInt128($0)) }.map {
    NFTElement(NFTTuple().appending($0).appending(.udp), NFTTuple().appending($0))
  }

  private func layout(port: UInt16 = 53, priority: Int32 = -1) -> NFTTableLayout {
    let rule: NFTRule = [.destinationPort(port), .rewriteDestination(map.key, by: map), .accept]
    return NFTTableLayout(
      sets: [map], chains: [NFTChain("chain", .filter(.input, priority: priority), rules: [rule])])
  }

  private var dump: Bytes {
    let changes = [.addTable] + layout().creation + [.addElements(elements, to: map.name)]
    return NFTTransaction(changes, table: "ours", family: .v4).batch.bytes
  }

  @Test func `only the differences from the kernel's nftables table are written`() throws {
    let messages = try NetlinkMessage.decodeAll(in: dump)
    let other = layout(port: 54)
    let cases: [(table: String, wanted: NFTTableLayout, changes: [NFTChange]?)] = [
      ("ours", layout(), []),
      ("ours", other, [.deleteRules(of: "chain"), .addRules(of: other.chains[0])]),
      ("ours", layout(priority: 0), nil),
      ("theirs", layout(), layout().creation),
    ]
    for (table, expected, changes) in cases {
      #expect(
        try NFTTableDump(of: table, family: .v4, from: messages).changes(toward: expected)
          == changes)
    }
    #expect(try NFTElement.decodeAll(in: messages[messages.count - 2]) == elements)
  }

  @Test func `an element that appears twice in a dump is deleted once`() {
    let (stale, kept, new) = (elements[0], elements[1], elements[2])
    let changes = NFTChange.diff([stale, kept, stale, kept], to: [kept, new], in: "map")
    #expect(changes == [.deleteElements([stale], from: "map"), .addElements([new], to: "map")])
  }

  @Test func `corrupted dumps are parsed or rejected, and never trap`() {
    var random = PRNG(seed: 1)
    var rejections = 0
    let intact = dump.array
    for _ in 0..<3000 {
      var bytes = intact
      bytes[random.randomBelow(bytes.count)] = UInt8(random.randomBelow(256))
      do {
        let messages = try NetlinkMessage.decodeAll(in: Bytes(bytes))
        _ = try NFTTableDump(of: "ours", family: .v4, from: messages).changes(toward: layout())
        _ = try messages.suffix(2).map(NFTElement.decodeAll)
      } catch {
        rejections += 1
      }
    }
    #expect((1..<3000).contains(rejections))
  }
}
