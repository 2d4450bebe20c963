public import Base
public import EventLoop
import Linux

/// The command-line options that all control plane benchmarks share.
public struct ControlPlanePlan: Sendable {
  /// The number of hollow nodes.
  public var nodes: Int
  /// The number of pods without a controller. 0 skips that measurement.
  public let pods: Int
  /// The replicas of the Deployment. 0 skips that measurement.
  public let replicas: Int
  /// The timeout of each phase.
  public let timeout: Duration
  fileprivate let keelson: String
  private let parent: String

  /// Declares the flags that `init` reads.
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

  /// Throws if a number is out of range.
  public init(_ values: FlagValues) throws {
    nodes = try values.count("nodes", minimum: 1)
    pods = try values.count("pods", minimum: 0)
    replicas = try values.count("replicas", minimum: 0)
    timeout = values.duration("limit")
    parent = values.text("dir")
    keelson = try values.keelson()
  }

  /// Creates a directory for a run of the benchmark `name`.
  public func makeDirectory(_ name: String) throws -> String {
    try ServerGroup.checkProgram(keelson)
    return try ServerGroup.makeDirectory(name, in: parent)
  }
}

/// The processes of a store, a controller manager, a scheduler and an agent of hollow nodes.
public struct ControlPlane: Sendable {
  public let servers: ServerGroup
  public let plan: ControlPlanePlan
  /// The `ADDRESS:PORT` of each store member.
  public let endpoints: [String]

  /// Starts the processes with their data in `directory`. `flags` has additional flags by
  /// subcommand, and an API server runs only if it has an entry.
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

  /// Runs `body` on an event loop, stops the processes and returns the exit status. `body` returns
  /// whether all checks passed; if not, the logs are kept.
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

  /// Polls until `missing` returns nil, within the plan's timeout. `missing` describes the unmet
  /// condition.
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
