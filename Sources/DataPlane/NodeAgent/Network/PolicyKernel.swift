import Base
import Linux
import Netlink
import NodeNetworkCore

/// Carries out a `PolicyCore`'s orders on this node's nftables table of one family.
///
/// A mark in the node's folder stands for as long as the table may. So a node that has never had a
/// policy does not touch nftables, and one that has been rebooted knows that it had some.
final class PolicyKernel {
  let family: IPFamily
  private let name: String
  private let markPath: String
  private var keeper: NFTableWriter?

  init(_ family: IPFamily, nodeFolder: String) {
    self.family = family
    // Several nodes may share a host.
    name = "keelson-policy-" + String(CRC32C.checksum(Bytes(nodeFolder)), radix: 16)
    markPath = "\(nodeFolder)/policy-table-\(family)"
  }

  static func removeTables(nodeFolder: String) throws(Errno) {
    for family in IPFamily.allCases {
      try PolicyKernel(family, nodeFolder: nodeFolder).removeTable()
    }
  }

  var mayHaveTable: Bool { Files.exists(markPath) }

  /// Whether the kernel has the table. The mark outlives a reboot, but the table does not.
  var hasTable: Bool {
    mayHaveTable && (try? NFTable(name: name, family: family).exists()) != false
  }

  func carryOut(_ order: PolicyCore.Order) -> PolicyCore.Outcome {
    do throws(Errno) {
      try connect()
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
      return .failed("cannot update the nftables table \(name) for \(family): \(error)")
    }
  }

  private func connect() throws(Errno) {
    if keeper == nil { keeper = try NFTableWriter(table: name, family: family) }
  }

  private func removeTable() throws(Errno) {
    guard mayHaveTable else { return }
    try connect()
    try keeper?.removeTable()
    try Files.removeTree(markPath)
  }
}
