import Base
import Benchmark
import EtcdAPI
import EventLoop
import Linux

/// The members of one cluster as local child processes, each with its own data directory.
final class StoreCluster {
  let endpoints: [SocketAddress]
  /// The time from the last start until every member had served a linearizable read.
  private(set) var startTime = Duration.zero
  private let commands: [ServerGroup.Command]
  private var servers: ServerGroup

  /// The timeout for all members to respond.
  private static let readyLimit = Duration.seconds(60)

  var pids: [Int32] { servers.processes.map(\.process.pid) }

  init(_ program: ServerProgram, members count: Int, directory: String) throws {
    let directory = try ServerGroup.makeDirectory("storebench-\(program.name)", in: directory)
    let members = try StoreMembers(count)
    endpoints = members.clientPorts.map { SocketAddress(.loopbackV4, port: $0) }
    commands = (0..<count).map { member in
      ServerGroup.Command(
        "\(program.name)-\(member)", program.program,
        program.subcommand + members.arguments(of: member, directory: directory))
    }
    let start = Machine.now()
    servers = try ServerGroup(commands, directory: directory)
    try awaitReady(since: start)
  }

  /// Runs `body` against a new cluster. The logs are kept if it fails.
  static func with<Value>(
    _ program: ServerProgram, members: Int, directory: String,
    _ body: (StoreCluster) throws -> Value
  ) throws -> Value {
    let cluster = try StoreCluster(program, members: members, directory: directory)
    do {
      let value = try body(cluster)
      try cluster.servers.stop(keepingLogs: false)
      return value
    } catch {
      try cluster.servers.stop(keepingLogs: true)
      throw error
    }
  }

  /// Kills all members, and starts them again.
  func restart() throws {
    for (_, process) in servers.processes { try process.signal(.kill) }
    for (_, process) in servers.processes { _ = try process.wait() }
    let start = Machine.now()
    servers = try ServerGroup(commands, directory: servers.directory)
    try awaitReady(since: start)
  }

  private func awaitReady(since start: Instant) throws {
    let loop = try EventLoop()
    for (server, endpoint) in zip(servers.processes, endpoints) {
      while !Self.isResponding(at: endpoint, loop) {
        if try server.process.reapIfExited() != nil {
          throw BenchError.serverExited(server.name, log: servers.log(server.name))
        }
        guard Machine.now() - start < Self.readyLimit else {
          throw BenchError.timedOut(
            "\(server.name) is not responding", log: servers.log(server.name))
        }
        _ = loop.run(atMost: .milliseconds(10)) { false }
      }
    }
    startTime = Machine.now() - start
  }

  private static func isResponding(at endpoint: SocketAddress, _ loop: EventLoop) -> Bool {
    do {
      let connection = try CallConnection(to: endpoint, loop: loop)
      defer { connection.close() }
      _ = try connection.send(.range, RangeRequest(key: "ready"), within: .milliseconds(500))
      return true
    } catch {
      return false
    }
  }
}
