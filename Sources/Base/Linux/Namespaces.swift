import Base
internal import CLinux

/// Namespaces that persist without a process because each is bind-mounted on a file; see
/// namespaces(7).
public enum Namespaces {
  /// The kinds that a single thread may enter, by their names under /proc.
  public enum Kind: String, CaseIterable, Sendable {
    case network = "net"
    case ipc
    case uts

    fileprivate var flag: Int32 {
      switch self {
      case .network: 0x4000_0000
      case .ipc: 0x0800_0000
      case .uts: 0x0400_0000
      }
    }

    fileprivate var currentThreadPath: String { "/proc/thread-self/ns/" + rawValue }
  }

  private static let userNamespaceFlag: Int32 = 0x1000_0000

  /// Creates a namespace and pins it to a file. `Mounts.detach` releases it. It is owned by the
  /// user namespace that is pinned at `users`, or by the caller's if that is nil.
  public static func create(_ kind: Kind, at path: String, ownedBy users: String? = nil)
    throws(Errno)
  {
    if let users {
      let owner = try Files.open(users, .read)
      defer { extendLifetime(owner) }
      return try withChildProcess(kind.flag, users: owner.rawValue) { child throws(Errno) in
        try bindMountNamespace("\(child)/ns/\(kind.rawValue)", at: path)
      }
    }
    let original = try Files.open(kind.currentThreadPath, .read)
    try checkErrno(clinux_namespace_make(kind.flag))
    defer { restoreNamespace(to: original, kind) }
    try bindMountNamespace(kind.currentThreadPath, at: path)
  }

  /// Creates and pins a user namespace that maps user and group IDs, starting at 0, to `hostIDs`.
  public static func createUserNamespace(at path: String, hostIDs: Range<UInt32>) throws(Errno) {
    let map = Bytes("0 \(hostIDs.lowerBound) \(hostIDs.count)\n")
    try withChildProcess(userNamespaceFlag, users: -1) { child throws(Errno) in
      try Files.open(child + "/uid_map", .write).write(map)
      try Files.open(child + "/gid_map", .write).write(map)
      try bindMountNamespace(child + "/ns/user", at: path)
    }
  }

  /// Runs `body` with the calling thread in a pinned namespace.
  public static func withNamespace<Value: ~Copyable>(
    _ kind: Kind, at path: String, _ body: () throws(Errno) -> Value
  ) throws(Errno) -> Value {
    let original = try Files.open(kind.currentThreadPath, .read)
    try enter(Files.open(path, .read), kind)
    defer { restoreNamespace(to: original, kind) }
    return try body()
  }

  /// Runs `body` in a network namespace. Sockets that it creates stay in that namespace.
  public static func withNamespace<Value: ~Copyable>(
    network path: String, _ body: () throws(Errno) -> Value
  ) throws(Errno) -> Value {
    try withNamespace(.network, at: path, body)
  }

  public static func enter(network path: String) throws(Errno) {
    try enter(Files.open(path, .read), .network)
  }

  public static func setHostName(_ name: String, in path: String) throws(Errno) {
    // Safety: the call reads the name up to its zero and keeps no pointer.
    _ = try withNamespace(.uts, at: path) { () throws(Errno) in
      try checkErrno(unsafe clinux_set_host_name(name))
    }
  }

  private static func enter(_ namespace: borrowing FileDescriptor, _ kind: Kind) throws(Errno) {
    try checkErrno(clinux_namespace_enter(namespace.rawValue, kind.flag))
  }

  /// Traps on failure, because the thread would do all its later work in the wrong namespace.
  private static func restoreNamespace(to original: borrowing FileDescriptor, _ kind: Kind) {
    let outcome = clinux_namespace_enter(original.rawValue, kind.flag)
    precondition(outcome == 0, "a thread can return to its own namespace")
  }

  private static func bindMountNamespace(_ namespace: String, at path: String) throws(Errno) {
    try Files.open(path, [.read, .create]).close()
    try Mounts.mount(namespace, at: path, .bind)
  }

  /// A multithreaded process cannot create or enter a user namespace, so a child process does it.
  /// `body` receives the child's directory under /proc.
  private static func withChildProcess(
    _ flag: Int32, users: Int32, _ body: (String) throws(Errno) -> Void
  ) throws(Errno) {
    let child = Process(pid: try checkErrno(clinux_namespace_hold(users, flag)))
    let outcome = Result { () throws(Errno) in try body("/proc/\(child.pid)") }
    try child.signal(.kill)
    _ = try child.wait()
    try outcome.get()
  }
}
