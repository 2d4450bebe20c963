import Linux

/// The right to change the rules of this network namespace. Two proxies would each take the other's
/// work for drift.
///
/// The namespace's own file is locked, so the lock needs no folder and ends with its holder.
struct NamespaceLock: ~Copyable {
  private let file: FileDescriptor

  private static let path = "/proc/thread-self/ns/net"

  init() throws(ProxyFailure) {
    guard Machine.userID == 0 else {
      throw ProxyFailure("changing the kernel's routes and rules needs root: run it with sudo")
    }
    let file = try trying(to: "open \(Self.path)") { try Files.open(Self.path, .read) }
    guard try trying(to: "lock \(Self.path)", { try file.tryLock() }) else {
      throw ProxyFailure("another proxy runs in this network namespace: end that one first")
    }
    self.file = file
  }
}
