import Base
import NodeNetworkCore

/// A part of the kernel that carries traffic to Services: IPVS or nftables, for one family.
///
/// Calls block until the kernel has answered. After an error the kernel may hold any part of what
/// was asked, and the next call must be `synchronize`.
protocol ProxyBackend: AnyObject {
  /// Reads the kernel's state and writes only what differs from `table`.
  ///
  /// - Returns: The number of differences.
  func synchronize(with table: [Frontend: VirtualService], now: Instant) throws(ProxyFailure) -> Int

  /// Writes changes, each of another frontend, at a cost that does not depend on the table's size.
  /// It also ends the drains that are due, so `changes` may be empty.
  func apply(_ changes: [TableChange], now: Instant) throws(ProxyFailure)

  /// The time at which `apply` has a drain to look at.
  var nextDue: Instant? { get }

  /// Tells, as cheaply as it can, whether somebody else may have changed the kernel's state.
  func mayHaveDrifted() throws(ProxyFailure) -> Bool
}
