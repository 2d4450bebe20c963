import Base
import Linux
import Netlink
import NodeAgentCore
import NodeNetwork
import NodeNetworkCore

// Shorthands for kernel requests that the pod network uses in several places.

extension NetlinkSocket {
  static func openRouteSocket(in namespace: String) throws(Errno) -> NetlinkSocket {
    try Namespaces.withNamespace(network: namespace) { () throws(Errno) in try NetlinkSocket(.route)
    }
  }

  /// Changes a link or route of the host. Ignores the error `expected`, which means that the change
  /// is already in effect.
  static func performChange(_ request: NetlinkMessage, ignoring expected: Errno) throws(Errno) {
    var kernel = try NetlinkSocket(.route)
    try ignoringErrno(expected) { () throws(Errno) in try kernel.sendRequests([request]) }
  }

  /// Removes a link of the host, if it exists.
  static func removeLink(named name: String) throws(Errno) {
    try performChange(NetworkLink.deleteRequest(named: name), ignoring: .noDevice)
  }

  mutating func existingLink(named name: String) throws(Errno) -> NetworkLink {
    try reply(to: NetworkLink.getRequest(named: name), NetworkLink.init)
  }
}

extension HostFilter {
  static func change(_ family: IPFamily, _ body: (HostFilter) throws(Errno) -> Void)
    throws(HostOperationError)
  {
    try mapErrnoToHostFailure(to: "update the nftables table \(HostFilterRules.tableName)") {
      () throws(Errno) in try body(HostFilter(family))
    }
  }
}

extension Files {
  static func enableSysctl(_ path: String) throws(Errno) { try open(path, .write).write("1") }
}

/// Runs `body` with a lock on a directory, which applies to other threads and other processes.
func withDirectoryLock<Value>(
  _ path: String, exclusive: Bool = true, _ body: () throws(HostOperationError) -> Value
) throws(HostOperationError) -> Value {
  let lock = try mapErrnoToHostFailure(to: "open \(path)") { () throws(Errno) in
    try Files.open(path, [.read, .directory])
  }
  defer { extendLifetime(lock) }
  try mapErrnoToHostFailure(to: "lock \(path)") { () throws(Errno) in
    try lock.lock(exclusive: exclusive)
  }
  return try body()
}
