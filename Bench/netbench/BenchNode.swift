import Base
import Benchmark
import EtcdAPI
import EventLoop
import Linux
import NetworkModel
import Objects
import StoreClient

/// Sets up this process's new namespaces as a node with a store, and runs programs in them.
struct BenchNode {
  let plan: BenchPlan
  let directory: String
  let loop: EventLoop
  private let endpoint: String
  private let client: StoreClient

  static let address = "192.0.2.1"
  /// The timeout. An emulated machine needs minutes for the largest loads.
  static let timeout = Duration.seconds(600)

  init(_ plan: BenchPlan, directory: String) throws {
    self.plan = plan
    self.directory = directory
    loop = try EventLoop()
    try runToCompletion(Tool.ip.path(), ["link", "set", "lo", "up"], log: "\(directory)/ip.log")
    let store = try StoreMembers(1)
    _ = try ServerGroup(
      store.commands(keelson: plan.keelson, directory: directory), directory: directory)
    endpoint = store.endpoints[0]
    client = try StoreClient(endpoints: store.endpoints, loop: loop)
    // `ip netns` stores its names in /run.
    try run(.mount, "-t tmpfs run /run")
    try run(.ip, "address add \(Self.address) dev lo")
    try wait(for: "the store to respond") { [client] in
      do {
        return try loop.runBlocking { try await client.get("/") == nil }
      } catch is StoreError {
        return false
      }
    }
  }

  // MARK: - The store

  /// Writes the records of `count` Services, as the `network` reconciler would.
  func createServices(_ count: Int) throws -> [BenchService] {
    let services = (0..<count).map(BenchService.init)
    for start in stride(from: 0, to: count, by: 64) {
      try write(services[start...].prefix(64).flatMap { [$0.record, $0.slice] })
    }
    return services
  }

  /// Writes records in one transaction, and returns the times of the request and the response.
  @discardableResult
  func write(_ records: [NetworkChange]) throws -> (sent: Instant, answered: Instant) {
    var request = TxnRequest()
    request.success = records.map {
      RequestOp(request: .put(PutRequest(key: $0.key.bytes, value: $0.value ?? Bytes())))
    }
    return try loop.runBlocking { [client, request] in
      let sent = Machine.now()
      _ = try await client.txn(request)
      return (sent, Machine.now())
    }
  }

  // MARK: - Programs

  /// Starts a proxy, and returns once the kernel has its table.
  func startProxy(mode: String) throws -> Process {
    let flags = [
      "--node=n1", "--node-ip=\(Self.address)", "--proxy-mode=\(mode)",
      "--cluster-cidr=\(BenchService.podRange)", "--service-cidr=\(BenchService.serviceRange)",
    ]
    return try startKeelson("proxy", flags, until: "synced Service rules")
  }

  func startKeelson(_ command: String, _ flags: [String], until text: String) throws -> Process {
    try start(
      .init(command, plan.keelson, [command, "--endpoints", endpoint] + flags), until: text)
  }

  /// Starts a server, and returns once its log has `text`.
  func start(_ command: ServerGroup.Command, until text: String) throws -> Process {
    let group = try ServerGroup([command], directory: directory)
    let (process, log) = (group.processes[0].process, group.log(command.name))
    try wait(for: "\(command.name) to log \"\(text)\"") {
      guard try process.reapIfExited() == nil else {
        throw BenchError.serverExited(command.name, log: log)
      }
      return try Files.read(log).text.contains(text)
    }
    return process
  }

  /// Runs a tool to completion and returns its output. `arguments` is split at spaces; `more` is
  /// not.
  @discardableResult
  func run(_ tool: Tool, _ arguments: String, _ more: String...) throws -> Bytes {
    let log = "\(directory)/\(tool).log"
    try runToCompletion(
      tool.path(), arguments.split(separator: " ").map(String.init) + more, log: log)
    return try Files.read(log)
  }

  func wait(for condition: String, _ isDone: () throws -> Bool) throws {
    let deadline = Machine.now() + Self.timeout
    while try !isDone() {
      guard Machine.now() < deadline else {
        throw BenchError.timedOut("still waiting for \(condition)", log: directory)
      }
      _ = loop.run(atMost: .milliseconds(20)) { false }
    }
  }

  /// Throws unless the paths that a tool found in the kernel are exactly those of these Services.
  func check(_ found: [String], readBy tool: Tool, against services: [BenchService]) throws {
    let expected = services.flatMap(\.paths)
    guard found.count == expected.count, Set(found) == Set(expected) else {
      throw BenchError.checkFailed(
        "the \(found.count) endpoints that \(tool) lists differ from the \(expected.count) "
          + "in the store; see the logs in \(directory)")
    }
  }
}
