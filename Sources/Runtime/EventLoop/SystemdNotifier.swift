internal import Glibc
internal import Linux

/// The readiness notification for a systemd unit of `Type=notify`; see sd_notify(3).
public struct SystemdNotifier {
  /// Nil once the notification is sent, or if systemd expects none.
  private var socketPath = Machine.environmentValue("NOTIFY_SOCKET")

  public init() {}

  /// Sends `READY=1`, unless an earlier call has. Never blocks.
  public mutating func sendReady(_ logger: Logger) {
    guard let path = socketPath.take(), !path.isEmpty else { return }
    do throws(Errno) {
      try Self.send("READY=1", to: path)
    } catch {
      // If the receiver's queue is full, the next call tries again.
      if error == .wouldBlock { return socketPath = path }
      logger.error("cannot notify systemd", ["socket": path, "error": error])
    }
  }

  /// A path that starts with `@` is a name in the abstract namespace.
  private static func send(_ text: String, to path: String) throws(Errno) {
    var name = Array(path.utf8)
    if name.first == UInt8(ascii: "@") { name[0] = 0 }
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    guard name.count < MemoryLayout.size(ofValue: address.sun_path) else { throw .invalid }
    let number = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    guard number >= 0 else { throw Errno(rawValue: errno) }
    let descriptor = FileDescriptor(owning: number)
    defer { extendLifetime(descriptor) }
    let length = socklen_t(MemoryLayout<sa_family_t>.size + name.count)
    // Safety: the name fits into `sun_path`, and the kernel reads `length` bytes of the address.
    unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: name) }
    let failure = unsafe withUnsafeBytes(of: address) {
      let target = unsafe $0.assumingMemoryBound(to: UInt8.self).baseAddress.map {
        unsafe UnsafePointer<sockaddr>(OpaquePointer($0))
      }
      let sent = unsafe sendto(number, text, text.utf8.count, Int32(MSG_DONTWAIT), target, length)
      return sent < 0 ? errno : 0
    }
    guard failure == 0 else { throw Errno(rawValue: failure) }
  }
}
