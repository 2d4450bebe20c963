import Linux

/// An exclusive lock on the rules of this network namespace. Two proxies would each treat the
/// other's changes as drift.
///
/// It locks the namespace file, so it needs no directory and is released when its holder exits.
struct NetworkNamespaceLock: ~Copyable {
  private let file: FileDescriptor

  private static let path = "/proc/thread-self/ns/net"

  init() throws(ProxyFailure) {
    guard Machine.userID == 0 else {
      throw ProxyFailure(
        "changing routes and firewall rules requires root: run the command with sudo")
    }
    let file = try mapErrorToProxyFailure(to: "open \(Self.path)") {
      try Files.open(Self.path, .read)
    }
    guard try mapErrorToProxyFailure(to: "lock \(Self.path)", { try file.tryLock() }) else {
      throw ProxyFailure(
        "another Service proxy is already running in this network namespace: stop it first")
    }
    self.file = file
  }
}
