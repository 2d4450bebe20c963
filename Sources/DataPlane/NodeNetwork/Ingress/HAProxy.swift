import Base
import Linux
import NodeNetworkCore

/// The haproxy processes that serve one network namespace's Ingresses. Every method blocks.
struct HAProxy: Sendable {
  /// The directory is in memory, so no private key reaches the node's disk.
  let folder: String

  typealias Failure = ExternalDaemon.Failure

  /// The file that lists the listening ports.
  static let portsFile = "ports"
  private static let daemon = ExternalDaemon(name: "haproxy", package: "haproxy")
  /// A replaced process stays until its last connection ends, which a WebSocket may never do.
  private static let replacedMax = 64

  /// Refers to the haproxy processes of this thread's network namespace.
  init() throws(Errno) {
    folder = try ExternalDaemon.runtimeDirectory("ingress")
  }

  func path(_ name: String) -> String { "\(folder)/\(name)" }

  private var socket: String { path("admin.sock") }

  /// The first arguments, which distinguish these processes from any other haproxy on the host.
  private var signature: [String] { ["-D", "-f", path(HAProxyFiles.configurationName)] }

  func makeFolder() throws(Errno) {
    try Files.makeFolders(path(HAProxyFiles.jail))
    try Files.setMode(path(HAProxyFiles.jail), 0o711)
  }

  /// Starts a process from the folder's files, and returns its pid. It takes the listening sockets
  /// over from the one before it, which goes on as it is if the start fails.
  func start(logsAccess: Bool) throws -> Int32 {
    var arguments = signature + ["-p", path("haproxy.pid")]
    var former = try Self.daemon.processes(startedWith: signature)
    do {
      _ = try ask("show version")
      arguments += ["-x", socket]
    } catch {
      // One that does not answer may still hold the ports.
      try ExternalDaemon.send(.kill, to: exchange(&former, with: []))
    }
    // A socket of the same name would be shared, and the old process might get our next command.
    let fresh = path("admin-\(Hex.digits(Machine.randomWord())).sock")
    let environment = ["\(HAProxyFiles.socketVariable)=\(fresh)"]
    // The access log goes to the proxy's standard error, which is already collected and rotated.
    if let alert = try run(arguments, environment: environment, output: logsAccess ? 2 : nil) {
      try Files.removeTree(fresh)
      throw Failure("haproxy failed to start: \(alert)")
    }
    try Files.rename(fresh, to: socket)
    // SIGUSR1 tells a process to finish its connections.
    // haproxy's own -sf would pause the old process whenever the new one finds a port taken.
    try ExternalDaemon.send(.user1, to: former)
    try ExternalDaemon.send(.kill, to: former.dropLast(Self.replacedMax))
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
      try ExternalDaemon.awaitReadable(connection.rawValue)
      let part = try connection.descriptor.read(16 << 10)
      if part.isEmpty { return Bytes(answer).text }
      answer += part.array
    }
  }

  func remove() throws(Errno) {
    try ExternalDaemon.send(.kill, to: Self.daemon.processes(startedWith: signature))
    try Files.removeTree(folder)
  }

  /// Returns nil if the program succeeds, and otherwise its first alert.
  private func run(_ arguments: [String], environment: [String] = [], output: Int32? = nil) throws
    -> String?
  {
    try Self.daemon.run(arguments, environment: environment, in: folder, output: output) { line in
      // An alert begins with the pid, which would make each attempt's failure look new.
      line.hasPrefix("[ALERT]") ? String(line.drop { $0 != ":" }.dropFirst(2)) : nil
    }
  }
}
