import Base
import Linux
import Netlink
import NodeNetworkCore

/// Applies a `PolicyCore`'s commands to this node's nftables table for one IP family.
///
/// A marker file in the node's directory exists whenever the table may exist. So a node that never
/// had a policy does not use nftables, and a rebooted node knows that it had policies.
final class KernelPolicyTable {
  let family: IPFamily
  private let name: String
  private let markerPath: String
  private var writer: NFTableWriter?

  init(_ family: IPFamily, nodeDirectory: String) {
    self.family = family
    // Several nodes may share a host.
    name = "keelson-policy-" + String(CRC32C.checksum(Bytes(nodeDirectory)), radix: 16)
    markerPath = "\(nodeDirectory)/policy-table-\(family)"
  }

  static func removeTables(nodeDirectory: String) throws(Errno) {
    for family in IPFamily.allCases {
      try KernelPolicyTable(family, nodeDirectory: nodeDirectory).removeTable()
    }
  }

  var mayHaveTable: Bool { Files.exists(markerPath) }

  /// The marker file survives a reboot, but the table does not.
  var hasTable: Bool {
    mayHaveTable && (try? NFTable(name: name, family: family).exists()) != false
  }

  func execute(_ command: PolicyCore.KernelCommand) -> PolicyCore.KernelCommandOutcome {
    do throws(Errno) {
      try ensureTableWriter()
      switch command {
      case .apply(let changes): try writer?.commit(changes)
      case .synchronize(let layout, let elements):
        if !mayHaveTable { try Files.replace(markerPath, with: Bytes(name + "\n")) }
        _ = try writer?.synchronize(layout, elements: elements)
      case .remove: try removeTable()
      case .check: if try writer?.mayHaveDrifted() == true { return .mayHaveDrifted }
      }
      return .current
    } catch {
      return .failed("cannot update the nftables table \(name) for \(family): \(error)")
    }
  }

  private func ensureTableWriter() throws(Errno) {
    if writer == nil { writer = try NFTableWriter(table: name, family: family) }
  }

  private func removeTable() throws(Errno) {
    guard mayHaveTable else { return }
    try ensureTableWriter()
    try writer?.removeTable()
    try Files.removeTree(markerPath)
  }
}
