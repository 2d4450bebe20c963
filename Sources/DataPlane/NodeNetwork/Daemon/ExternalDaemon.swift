import Base
import Linux

/// A program, such as haproxy or BIRD, that the proxy starts in the background and that keeps
/// running while the proxy restarts. Every method blocks.
struct ExternalDaemon: Sendable {
  let name: String
  /// The Debian package that contains the program.
  let package: String

  struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) {
      self.description = description
    }
  }

  private static let timeoutMilliseconds: Int32 = 15_000

  /// Returns a path in `/run` that is specific to this thread's network namespace.
  static func runtimeDirectory(_ purpose: String) throws(Errno) -> String {
    "/run/keelson-\(purpose)-\(try Files.status("/proc/thread-self/ns/net").inode)"
  }

  var executable: String? {
    let search = (Machine.environmentValue("PATH") ?? "") + ":/usr/local/sbin:/usr/sbin"
    return Process.findExecutable(name, path: search)
  }

  /// Runs the program until it exits or detaches. Returns nil on success, and otherwise the first
  /// line of its output for which `reason` returns a value. `output` becomes its descriptor 3.
  func run(
    _ arguments: [String], environment: [String] = [], in directory: String, output: Int32? = nil,
    reason: (String) -> String? = { $0 }
  ) throws -> String? {
    guard let executable else {
      throw Failure("\(name) is not installed; run 'apt-get install \(package)' on the node")
    }
    let logFile = directory + "/start.log"
    let log = try Files.open(logFile, [.write, .create, .truncate], mode: 0o600)
    var specification = ProcessSpecification(executable, arguments)
    specification.directory = directory
    specification.environment = environment
    specification.descriptors = [nil, log.rawValue, log.rawValue] + (output.map { [$0] } ?? [])
    // If this process outlived the proxy, it would race with the next proxy or with `keelson down`.
    specification.deathSignal = .kill
    let exit = try Process.spawn(specification).wait()
    try log.close()
    if exit == .exited(code: 0) { return nil }
    let lines = try Files.read(logFile).text.split(byte: "\n").map(String.init)
    return lines.compactMap(reason).first ?? "exit code \(exit.shellCode)"
  }

  /// Returns the IDs of the program's processes whose arguments begin with `prefix`, oldest first.
  func processes(startedWith prefix: [String]) throws(Errno) -> [Int32] {
    let matching = try ProcessStatus.all().filter { process in
      guard process.command == name else { return false }
      // The process may have exited in the meantime.
      guard let arguments = try? Files.read("/proc/\(process.pid)/cmdline").text.split(byte: "\0")
      else { return false }
      return arguments.dropFirst().map(String.init).starts(with: prefix)
    }
    return matching.sorted { $0.startTicks < $1.startTicks }.map(\.pid)
  }

  /// Sends a signal to each process. After SIGKILL, also waits for the process to exit.
  static func send(_ signal: Signal, to pids: [Int32]) throws(Errno) {
    for pid in pids {
      do throws(Errno) {
        let process = try ProcessDescriptor(pid: pid)
        try process.signal(signal)
        if signal == .kill { try awaitReadable(process.rawValue) }
      } catch {
        if error != .noProcess { throw error }
      }
    }
  }

  /// Blocks until the descriptor is readable. Throws `Errno.timedOut` after the timeout.
  static func awaitReadable(_ descriptor: Int32) throws(Errno) {
    var epoll = try Epoll()
    try epoll.add(descriptor, .readable, data: 0)
    var events: [(data: UInt64, readiness: Epoll.Readiness)] = []
    let deadline = Machine.now() + .milliseconds(timeoutMilliseconds)
    while events.isEmpty {
      guard Machine.now() < deadline else { throw .timedOut }
      try epoll.wait(milliseconds: timeoutMilliseconds, into: &events)
    }
  }
}
