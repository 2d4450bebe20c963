import Base
import Benchmark
import EventLoop
import JSON
import Linux
import Synchronization

/// Compares custom resources with ConfigMaps, and measures how many CRDs affect other requests.
struct CustomResources {
  let plan: BenchPlan
  let cluster: APICluster
  let client: APIConnection
  let loop: EventLoop

  private static let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
  /// The number of rounds in which both kinds alternate, so that a noisy neighbor slows both
  /// equally.
  private static let rounds = 10
  /// A ratio of two medians below this value is treated as noise.
  private static let noise = 1.2

  /// Returns whether everything was read back.
  func run(_ table: inout ResultsTable) async throws -> Bool {
    try await client.create("/api/v1/namespaces", #"{"metadata":{"name":"custom"}}"#)
    let hasPassed = try await measureObjects(&table)
    let memory = try proportionalBytes()
    var bytes = 0
    for number in 1...plan.definitions {
      let definition = Self.definition(number)
      bytes += definition.utf8.count
      try await client.create(Self.definitions, definition)
      try await client.create(Self.path(number), Self.object("a", of: number))
    }
    let grown = (try proportionalBytes() - memory) >> 20
    table.add(
      "memory for \(plan.definitions) CRDs of \(bytes / plan.definitions / 1000) kB, each in use",
      "\(grown) MiB", kubernetes: "", isMet: grown < 100, target: "100 MiB")
    try await measureOtherRequests(&table)
    var found = 0
    for number in 1...plan.definitions { found += try await client.list(Self.path(number)).count }
    printLine("  read back: \(found) objects of \(plan.definitions) custom kinds")
    return hasPassed && found == plan.definitions
  }

  // MARK: - Objects

  private func measureObjects(_ table: inout ResultsTable) async throws -> Bool {
    try await client.create(Self.definitions, Self.definition(0))
    let paths = [Self.path(0), "/api/v1/namespaces/custom/configmaps"]
    let count = plan.requests / Self.rounds
    var creates = [Duration.zero, .zero]
    var gets = creates
    for round in 0..<Self.rounds {
      let names = (0..<count).map { "o\(round)-\($0)" }
      for (side, path) in paths.enumerated() {
        creates[side] += try await cpu(names) { name in
          try await client.create(path, side == 0 ? Self.object(name, of: 0) : Self.configMap(name))
        }
        gets[side] += try await cpu(names) { try await Self.get("\(path)/\($0)", by: client) }
      }
    }
    let all = count * Self.rounds
    compare(
      "CPU per create: custom resource, ConfigMap", creates[0] / all, creates[1] / all, 1.3, &table)
    compare("CPU per get: custom resource, ConfigMap", gets[0] / all, gets[1] / all, 1.3, &table)
    let defaulted = try await client.list(paths[0]).count { $0["spec"]?["size"] == 1 }
    printLine("  read back: \(defaulted) custom resources with the schema's default value")
    return defaulted == all
  }

  /// Returns the API server's CPU time for one request of each name.
  private func cpu(
    _ names: [String], _ request: (String) async throws -> Void
  ) async throws -> Duration {
    let before = try cluster.serverCPU()
    for name in names { try await request(name) }
    return try cluster.serverCPU() - before
  }

  private static func get(_ path: String, by client: APIConnection) async throws {
    let status = try await client.send("GET", path).status
    guard status == 200 else {
      throw BenchError.checkFailed("GET \(path) returned status \(status)")
    }
  }

  // MARK: - Other requests

  /// Compares watches and discovery with those of a cluster without CRDs, in alternating rounds.
  private func measureOtherRequests(_ table: inout ResultsTable) async throws {
    let plain = try APICluster("apibench-plain", plan.control, members: plan.members)
    var times = [Times(), Times()]
    do {
      try await plain.awaitNodes(on: loop)
      for round in 0..<Self.rounds {
        for (side, cluster) in [cluster, plain].enumerated() {
          try await time(cluster, in: "round\(round)", adding: &times[side])
        }
      }
    } catch {
      try plain.control.servers.stop(keepingLogs: true)
      throw error
    }
    try plain.control.servers.stop(keepingLogs: false)
    let rows = [
      ("watch time: with CRDs, without", times.map(\.events)),
      ("API group discovery time: with CRDs, without", times.map(\.discoveries)),
    ]
    for (label, sides) in rows {
      let medians = sides.map { $0.sorted()[$0.count / 2] }
      compare(label, medians[0], medians[1], Self.noise, &table)
    }
  }

  private struct Times {
    /// The times from a ConfigMap's POST to its watch event.
    var events: [Duration] = []
    var discoveries: [Duration] = []
  }

  private func time(_ cluster: APICluster, in namespace: String, adding times: inout Times)
    async throws
  {
    let path = "/api/v1/namespaces/\(namespace)/configmaps"
    let (client, watcher) = (try cluster.connect(on: loop), try cluster.connect(on: loop))
    try await client.create("/api/v1/namespaces", #"{"metadata":{"name":"\#(namespace)"}}"#)
    let count = plan.requests / Self.rounds
    let arrivals = Arrivals()
    await watcher.watch("\(path)?watch=true&labelSelector=bench") { _ in arrivals.record(of: count)
    }
    var starts: [Instant] = []
    for number in 0..<count {
      starts.append(Machine.now())
      try await client.create(path, #"{"metadata":{"name":"c\#(number)","labels":{"bench":""}}}"#)
      let start = Machine.now()
      try await Self.get("/apis/apps/v1", by: client)
      times.discoveries.append(Machine.now() - start)
    }
    try await arrivals.all.wait("watch events were received", cluster)
    await watcher.close()
    await client.close()
    times.events += zip(arrivals.times.withLock { $0 }, starts).map { $0 - $1 }
  }

  private final class Arrivals: Sendable {
    let times = Mutex<[Instant]>([])
    let all = Milestone()

    func record(of target: Int) {
      times.withLock { times in
        times.append(Machine.now())
        all.record(times.count, of: target)
      }
    }
  }

  /// Returns the total proportional set size of all processes except the hollow nodes.
  private func proportionalBytes() throws -> Int {
    try cluster.control.servers.usage().filter { $0.name != "agent" }
      .reduce(0) { $0 + Int($1.proportionalBytes) }
  }

  private func compare(
    _ label: String, _ measured: Duration, _ baseline: Duration, _ ratioMax: Double,
    _ table: inout ResultsTable
  ) {
    let ratio = seconds(measured) / seconds(baseline)
    table.add(
      label, "\(microseconds(measured)), \(microseconds(baseline)): \(decimal(ratio))",
      kubernetes: "",
      isMet: ratio <= ratioMax, target: decimal(ratioMax))
  }

  // MARK: - Manifests

  /// Ten definitions share a group, as those of one operator do.
  private static func group(_ number: Int) -> String { "g\(number / 10).bench.example" }

  private static func path(_ number: Int) -> String {
    "/apis/\(group(number))/v1/namespaces/custom/k\(number)s"
  }

  private static func configMap(_ name: String) -> String {
    #"{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"\#(name)"},"#
      + #""data":{"key":"value of \#(name)"}}"#
  }

  private static func object(_ name: String, of number: Int) -> String {
    #"{"apiVersion":"\#(group(number))/v1","kind":"K\#(number)","metadata":{"name":"\#(name)"},"#
      + #""spec":{"key":"value of \#(name)"}}"#
  }

  /// Returns a definition of 100 fields, each with a description of its own.
  private static func definition(_ number: Int) -> String {
    let fields = (0..<100).map { field in
      let description = String(
        repeating: "Field \(field) of kind \(number) is described here. ", count: 4)
      return #""field\#(field)":{"type":"string","description":"\#(description)"}"#
    }
    let spec =
      #"{"type":"object","required":["key"],"properties":{"key":{"type":"string","maxLength":63},"#
      + #""size":{"type":"integer","default":1},\#(fields.joined(separator: ","))}}"#
    return #"""
      {"metadata":{"name":"k\#(number)s.\#(group(number))"},"spec":{"group":"\#(group(number))",\#
      "scope":"Namespaced","names":{"plural":"k\#(number)s","kind":"K\#(number)"},"versions":[\#
      {"name":"v1","served":true,"storage":true,"subresources":{"status":{}},\#
      "schema":{"openAPIV3Schema":{"type":"object","properties":{"spec":\#(spec)}}}}]}}
      """#
  }
}
