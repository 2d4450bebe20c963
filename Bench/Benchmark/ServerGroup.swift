import Base
import EventLoop
public import Linux

/// The child processes under test, with a directory for their data and logs.
public final class ServerGroup: Sendable {
  public let directory: String
  public let processes: [(name: String, process: Process)]

  /// A program to run: its name in this run, its executable and its arguments.
  public struct Command: Sendable {
    public let name: String
    public let program: String
    public let arguments: [String]

    public init(_ name: String, _ program: String, _ arguments: [String]) {
      self.name = name
      self.program = program
      self.arguments = arguments
    }
  }

  /// The magic number of tmpfs (statfs(2)).
  private static let tmpfs: UInt64 = 0x0102_1994

  /// Starts the programs, which log to `NAME.log` in the existing directory `directory`.
  public init(_ commands: [Command], directory: String) throws {
    self.directory = directory
    var processes: [(name: String, process: Process)] = []
    for command in commands {
      try Self.checkProgram(command.program)
      var specification = ProcessSpecification(command.program, command.arguments)
      let log = try Files.open("\(directory)/\(command.name).log", [.write, .create, .truncate])
      specification.descriptors = [nil, log.rawValue, log.rawValue]
      // Kill the children however the benchmark exits.
      specification.deathSignal = .kill
      processes.append((command.name, try Process.spawn(specification)))
    }
    self.processes = processes
  }

  /// Throws if the executable does not exist.
  public static func checkProgram(_ path: String) throws {
    guard Files.exists(path) else {
      throw BenchError.missing(path, hint: "swift build -c release --product keelson")
    }
  }

  /// Creates a directory for this run in `parent`, which must be on a disk.
  public static func makeDirectory(_ name: String, in parent: String) throws -> String {
    guard try Files.fileSystemSpace(parent).fileSystem != tmpfs else {
      throw BenchError.notADisk(parent)
    }
    let directory = "\(parent)/\(name)-\(Machine.processID)"
    try Files.makeDirectories(directory)
    return directory
  }

  /// Returns distinct ports that are currently free.
  public static func freePorts(_ count: Int) throws -> [UInt16] {
    let loop = try EventLoop()
    let listeners = try (0..<count).map { _ in
      try TCPListener(on: SocketAddress(.loopbackV4, port: 0), loop: loop) { _, _ in }
    }
    let ports = listeners.map(\.address.port)
    for listener in listeners { listener.close() }
    return ports
  }

  /// Returns the resource usage of all processes, in start order.
  public func usage() throws -> [ProcessUsage] {
    try processes.map { name, process in
      guard let status = try ProcessStatus.read(pid: process.pid), !status.isZombie else {
        throw BenchError.serverExited(name, log: log(name))
      }
      return try ProcessUsage(name, status)
    }
  }

  public func log(_ name: String) -> String { "\(directory)/\(name).log" }

  /// Kills all processes and removes their data, and also their logs unless `keepingLogs` is set.
  public func stop(keepingLogs: Bool) throws {
    for (_, process) in processes { try process.signal(.kill) }
    for (_, process) in processes { _ = try process.wait() }
    guard keepingLogs else { return try Files.removeTree(directory) }
    for name in try Files.list(directory) where !name.hasSuffix(".log") {
      try Files.removeTree("\(directory)/\(name)")
    }
  }
}

/// The members of an etcd or Keelson store, which accept the same flags.
public struct StoreMembers: Sendable {
  /// The client address of each member, as `ADDRESS:PORT`.
  public var endpoints: [String] { clientPorts.map { "127.0.0.1:\($0)" } }
  public let clientPorts: [UInt16]
  private let peerPorts: [UInt16]

  public init(_ count: Int) throws {
    let ports = try ServerGroup.freePorts(2 * count)
    clientPorts = Array(ports.prefix(count))
    peerPorts = Array(ports.suffix(count))
  }

  /// Returns the arguments of one member, with its data in `directory`.
  public func arguments(of member: Int, directory: String) -> [String] {
    let client = "http://127.0.0.1:\(clientPorts[member])"
    let peers = peerPorts.map { "http://127.0.0.1:\($0)" }
    let cluster = peers.enumerated().map { "m\($0)=\($1)" }
    return [
      "--name", "m\(member)", "--data-dir", "\(directory)/m\(member)",
      "--listen-client-urls", client, "--advertise-client-urls", client,
      "--listen-peer-urls", peers[member], "--initial-advertise-peer-urls", peers[member],
      "--initial-cluster", cluster.joined(separator: ","),
    ]
  }

  /// Returns the commands that run all members with Keelson.
  public func commands(keelson: String, directory: String) -> [ServerGroup.Command] {
    clientPorts.indices.map {
      ServerGroup.Command(
        "store-\($0)", keelson, ["store", "serve"] + arguments(of: $0, directory: directory))
    }
  }
}
