import Base
import NodeNetworkCore

/// A kernel mechanism that forwards Service traffic for one IP family: IPVS or nftables.
///
/// Calls block until the kernel responds. After an error, the changes may be partially applied, and
/// the next call must be `synchronize`.
protocol ProxyBackend: AnyObject {
  /// Reads the kernel's state and writes only what differs from `table`.
  ///
  /// - Returns: The number of differences.
  func synchronize(with table: [Frontend: VirtualService], now: Instant) throws(ProxyFailure) -> Int

  /// Writes the changes, at most one for each frontend, at a cost independent of the table size.
  /// Also finishes the drains that are due, so `changes` may be empty.
  func apply(_ changes: [ServiceTableChange], now: Instant) throws(ProxyFailure)

  /// The time at which `apply` must next be called to check a draining endpoint.
  var nextDue: Instant? { get }

  /// Returns whether another process may have changed the kernel's state. The check must be cheap.
  func mayHaveDrifted() throws(ProxyFailure) -> Bool
}
