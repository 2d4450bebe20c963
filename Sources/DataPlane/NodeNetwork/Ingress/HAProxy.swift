import Base
import Linux
import NodeNetworkCore

/// The processes of haproxy that serve one network namespace's Ingresses. They are daemons, so that
/// they outlive the proxy as its rules in the kernel do. Every verb blocks.
struct HAProxy: Sendable {
  /// It lies in memory, so no private key reaches the node's disk.
  let folder: String

  struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) {
      self.description = description
    }
  }

  private static let patienceMilliseconds: Int32 = 15_000
  /// A replaced process stays until its last connection ends, which a WebSocket may never do.
  private static let replacedMax = 64

  /// Stands for the haproxy of this thread's network namespace.
  init() throws(Errno) {
    folder = "/run/keelson-ingress-\(try Files.status("/proc/thread-self/ns/net").inode)"
  }

  func path(_ name: String) -> String { "\(folder)/\(name)" }

  private var socket: String { path("admin.sock") }

  /// Our processes are told from any other haproxy by these first arguments.
  private var signature: [String] { ["-D", "-f", path(HAProxyFiles.configurationName)] }

  func makeFolder() throws(Errno) {
    try Files.makeFolders(path(HAProxyFiles.jail))
    try Files.setMode(path(HAProxyFiles.jail), 0o711)
  }

  /// Starts a process from the folder's files, and returns its pid. It takes the listening sockets
  /// over from the one before it, which goes on as it is if the start fails.
  func start() throws -> Int32 {
    var arguments = signature + ["-p", path("haproxy.pid")]
    var former = try processes()
    do {
      _ = try ask("show version")
      arguments += ["-x", socket]
    } catch {
      // One that does not answer may still hold the ports.
      try send(.kill, to: exchange(&former, with: []))
    }
    // A socket of the same name would be shared, and the old process might get our next command.
    let fresh = path("admin-\(Hex.digits(Machine.randomWord())).sock")
    if let alert = try run(arguments, environment: ["\(HAProxyFiles.socketVariable)=\(fresh)"]) {
      try Files.removeTree(fresh)
      throw Failure("haproxy failed to start: \(alert)")
    }
    try Files.rename(fresh, to: socket)
    // haproxy's own -sf would pause the old process whenever the new one finds a port taken.
    try send(.user1, to: former)
    try send(.kill, to: former.dropLast(Self.replacedMax))
    guard let pid = Int32(try Files.read(path("haproxy.pid")).text.prefix(while: \.isNumber)) else {
      throw Failure("haproxy started but did not write a process ID to \(path("haproxy.pid"))")
    }
    return pid
  }

  func accepts(_ configuration: String) throws -> Bool {
    try Files.replace(path("trial.cfg"), with: Bytes(configuration))
    return try run(["-c", "-f", "trial.cfg"]) == nil
  }

  /// Gives the newest process a command, and returns its answer.
  func ask(_ command: String) throws(Errno) -> String {
    let connection = try Socket.connect(toPath: socket)
    try connection.descriptor.write(Bytes(command + "\n"))
    var answer: [UInt8] = []
    while true {
      try Self.awaitReadable(connection.rawValue)
      let part = try connection.descriptor.read(16 << 10)
      if part.isEmpty { return Bytes(answer).text }
      answer += part.array
    }
  }

  func remove() throws(Errno) {
    try send(.kill, to: processes())
    try Files.removeTree(folder)
  }

  // MARK: - Processes

  /// Returns nil if the program succeeds, and else its first alert.
  private func run(_ arguments: [String], environment: [String] = []) throws -> String? {
    let search = (Machine.environmentValue("PATH") ?? "") + ":/usr/local/sbin:/usr/sbin"
    guard let program = Process.find("haproxy", path: search) else {
      throw Failure("haproxy is not installed; run 'apt-get install haproxy' on the node")
    }
    let log = try Files.open(path("start.log"), [.write, .create, .truncate], mode: 0o600)
    var specification = ProcessSpecification(program, arguments)
    specification.folder = folder
    specification.environment = environment
    specification.descriptors = [nil, log.rawValue, log.rawValue]
    // A start that outlived its proxy would race with the next proxy's, or with `keelson down`.
    specification.deathSignal = .kill
    let exit = try Process.spawn(specification).wait()
    try log.close()
    if exit == .exited(code: 0) { return nil }
    // An alert begins with the pid, which would make each attempt's failure look new.
    let lines = try Files.read(path("start.log")).text.split(byte: "\n")
    let alert = lines.first { $0.hasPrefix("[ALERT]") }?.drop { $0 != ":" }.dropFirst(2)
    return alert.map(String.init) ?? "exit code \(exit.shellCode)"
  }

  /// Returns the pids of our processes, the oldest first.
  private func processes() throws(Errno) -> [Int32] {
    let signature = signature
    let own = try ProcessStatus.all().filter { process in
      guard process.command == "haproxy" else { return false }
      // The process may have exited meanwhile.
      guard let words = try? Files.read("/proc/\(process.pid)/cmdline").text.split(byte: "\0")
      else { return false }
      return words.dropFirst().map(String.init).starts(with: signature)
    }
    return own.sorted { $0.startTicks < $1.startTicks }.map(\.pid)
  }

  /// SIGUSR1 tells a process to finish its connections. One that is killed is waited for.
  private func send(_ signal: Signal, to pids: [Int32]) throws(Errno) {
    for pid in pids {
      do throws(Errno) {
        let process = try ProcessDescriptor(pid: pid)
        try process.signal(signal)
        if signal == .kill { try Self.awaitReadable(process.rawValue) }
      } catch {
        if error != .noProcess { throw error }
      }
    }
  }

  private static func awaitReadable(_ descriptor: Int32) throws(Errno) {
    try Epoll.awaitReadable(descriptor, milliseconds: patienceMilliseconds)
  }
}
