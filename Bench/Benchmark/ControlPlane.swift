public import Base
public import EventLoop
import Linux

/// What the command line of a benchmark of a control plane asks for, beside the benchmark's own
/// flags.
public struct ControlPlanePlan: Sendable {
  /// Hollow nodes.
  public var nodes: Int
  /// Bare pods; 0 leaves them out.
  public let pods: Int
  /// Of the Deployment; 0 leaves it out.
  public let replicas: Int
  /// The longest that a phase may take.
  public let timeout: Duration
  fileprivate let keelson: String
  private let parent: String

  /// The flags that `init` reads.
  public static func declare(in flags: inout FlagSet, nodes: Int) {
    flags.declare(
      "nodes", .integer, default: String(nodes),
      help: "number of hollow nodes (simulated nodes that run no containers)")
    flags.declare(
      "pods", .integer, default: "1000",
      help: "number of pods to create without a controller; 0 skips this measurement")
    flags.declare(
      "replicas", .integer, default: "500",
      help: "number of replicas to scale the Deployment to; 0 skips this measurement")
    flags.declare(
      "limit", .duration, default: "120s", help: "timeout for each phase of the benchmark")
    flags.declareServers()
  }

  /// Throws where a number is out of its range.
  public init(_ values: FlagValues) throws {
    nodes = try values.count("nodes", minimum: 1)
    pods = try values.count("pods", minimum: 0)
    replicas = try values.count("replicas", minimum: 0)
    timeout = values.duration("limit")
    parent = values.text("dir")
    keelson = try values.keelson()
  }

  /// Makes a folder for a run of the benchmark `name`.
  public func makeDirectory(_ name: String) throws -> String {
    try ServerGroup.checkProgram(keelson)
    return try ServerGroup.makeDirectory(name, in: parent)
  }
}

/// A store, a controller-manager, a scheduler and an agent of hollow nodes, as processes.
public struct ControlPlane: Sendable {
  public let servers: ServerGroup
  public let plan: ControlPlanePlan
  /// Of the store's members, `ADDRESS:PORT` each.
  public let endpoints: [String]

  /// Starts them with data below `directory`. `flags` has further flags by subcommand, and an API
  /// server runs only if it has some.
  public init(
    _ plan: ControlPlanePlan, directory: String, members count: Int, flags: [String: [String]] = [:]
  ) throws {
    self.plan = plan
    let members = try StoreMembers(count)
    endpoints = members.endpoints
    let anyPort = ["--metrics-address", "127.0.0.1:0"]
    var components = [
      ("controller-manager", anyPort), ("scheduler", anyPort),
      ("agent", ["--hollow", String(plan.nodes)]),
    ]
    if flags["apiserver"] != nil { components.insert(("apiserver", []), at: 0) }
    let store = ["--endpoints", endpoints.joined(separator: ",")]
    let commands = components.map { name, componentFlags in
      ServerGroup.Command(
        name, plan.keelson, [name] + store + componentFlags + flags[name, default: []])
    }
    servers = try ServerGroup(
      members.commands(keelson: plan.keelson, directory: directory) + commands, directory: directory
    )
  }

  /// Runs `body` on a loop, which says whether everything was as it should, and ends the processes.
  /// Where something was not, their logs stay. The program's exit status.
  public func measure(
    _ body: @escaping @Sendable (EventLoop) async throws -> Bool
  ) throws -> Int32 {
    let loop = try EventLoop()
    var hasPassed = false
    do {
      hasPassed = try loop.runBlocking { try await body(loop) }
    } catch {
      try servers.stop(keepingLogs: true)
      throw error
    }
    try servers.stop(keepingLogs: !hasPassed)
    if !hasPassed { printLine("a correctness check failed; see the logs in \(servers.directory)") }
    return hasPassed ? 0 : 1
  }

  /// Asks again, each time after a pause, until nothing is missing; within the plan's limit.
  /// `missing` says what is.
  public func wait(
    interval: Duration = .milliseconds(100), _ missing: () async throws -> String?
  ) async throws {
    let deadline = Machine.now() + plan.timeout
    while let condition = try await missing() {
      guard Machine.now() < deadline else {
        throw BenchError.timedOut(condition, log: servers.directory)
      }
      try await Task.sleep(for: interval)
    }
  }
}
