import Base
import IP
import Linux
import Netlink
import PolicyTable

/// Carries out a `PolicyCore`'s orders on this node's nftables table.
///
/// A mark in the node's folder stands for as long as the table may. So a node that has never had a
/// policy does not touch nftables, and one that has been rebooted knows that it had some.
struct PolicyKernel: ~Copyable {
  private let name: String
  private let markPath: String
  private var keeper: NFTableKeeper?

  init(nodeFolder: String) {
    // Several nodes may share a host.
    name = "keelson-policy-" + String(CRC32C.checksum(Bytes(nodeFolder)), radix: 16)
    markPath = nodeFolder + "/policy-table"
  }

  var mayHaveTable: Bool { Files.exists(markPath) }

  mutating func carryOut(_ order: PolicyCore.Order) -> PolicyCore.Outcome {
    do throws(Errno) {
      if keeper == nil { keeper = try NFTableKeeper(table: name, family: .v4) }
      switch order {
      case .apply(let changes): try keeper?.commit(changes)
      case .synchronize(let layout, let elements):
        if !mayHaveTable { try Files.replace(markPath, with: Bytes(name + "\n")) }
        _ = try keeper?.synchronize(layout, elements: elements)
      case .remove: try removeTable()
      case .check: if try keeper?.mayHaveDrifted() == true { return .mayHaveDrifted }
      }
      return .current
    } catch {
      return .failed("the nftables table \(name): \(error)")
    }
  }

  mutating func removeTable() throws(Errno) {
    guard mayHaveTable else { return }
    if keeper == nil { keeper = try NFTableKeeper(table: name, family: .v4) }
    try keeper?.removeTable()
    try Files.removeTree(markPath)
  }
}
