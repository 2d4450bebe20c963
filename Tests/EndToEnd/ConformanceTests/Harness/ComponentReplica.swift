import Base
import JSON
import Linux

/// One replica of `keelson controller-manager` or `keelson scheduler`, running as its own process.
final class ComponentReplica: Sendable {
  let running: RunningProgram
  private let port: String

  private init(_ running: RunningProgram, port: String) {
    self.running = running
    self.port = port
  }

  /// Starts a replica, and waits until it has logged its metrics address.
  static func start(
    _ arguments: [String], on cluster: StoreCluster, in directory: ScratchDirectory,
    named name: String
  ) async throws -> ComponentReplica {
    let flags = ["--endpoints", cluster.endpoints, "--metrics-address", "127.0.0.1:0"]
    let running = try Program.keelson.get().start(arguments + flags, in: directory, named: name)
    let port = try await eventually("\(name) says where its metrics are") {
      "exit: \(running.exitDescription)\n\(running.log)"
    } _: {
      // `metrics=127.0.0.1:40123`
      let log = try running.errors()
      guard
        let word = log.split(whereSeparator: \.isWhitespace).first(where: {
          $0.hasPrefix("metrics=")
        })
      else { return nil as String? }
      return word.split(separator: ":").last.map(String.init)
    }
    return ComponentReplica(running, port: port)
  }

  func get(_ path: String) async throws -> ProgramResult {
    try await Program.curl.get().run([
      "--silent", "--show-error", "--max-time", "5", "http://127.0.0.1:\(port)\(path)",
    ])
  }

  /// Returns the value of a metric, or 0 if it is absent.
  func metric(_ name: String) async throws -> Double {
    let body = try await get("/metrics").output
    let line = body.split(separator: "\n").first { $0.hasPrefix(name + " ") }
    return line.flatMap { Double($0.dropFirst(name.count + 1)) } ?? 0
  }

  func isLeader(_ reconciler: String) async throws -> Bool {
    try await metric("leader_election_master_status{name=\"\(reconciler)\"}") == 1
  }

  func isActive(_ reconciler: String) async throws -> Bool {
    try await metric("keelson_reconciler_acting{name=\"\(reconciler)\"}") == 1
  }
}

/// Writes and counts store objects with etcdctl.
struct StoreObjects: Sendable {
  let etcdctl: Program

  func put(_ key: String, _ value: String) async throws {
    let outcome = try await etcdctl.run(["put", key], input: value)
    guard outcome.status == 0 else {
      throw ConditionTimeout(what: "put", seconds: 0, detail: "\(outcome)")
    }
  }

  func putNamespace(_ name: String) async throws {
    try await put(
      "/registry/namespaces/\(name)",
      """
      {"apiVersion":"v1","kind":"Namespace","metadata":{"name":"\(name)","uid":"u-\(name)"},\
      "spec":{"finalizers":["kubernetes"]},"status":{"phase":"Active"}}
      """)
  }

  /// Writes a ReplicaSet as the registry would, with an annotation of `padding` bytes.
  func putReplicaSet(_ name: String, replicas: Int, padding: Int = 0) async throws {
    let labels = "{\"set\":\"\(name)\"}"
    try await put(
      "/registry/replicasets/default/\(name)",
      """
      {"apiVersion":"apps/v1","kind":"ReplicaSet","metadata":{"name":"\(name)",\
      "namespace":"default","uid":"uid-\(name)","generation":1,\
      "annotations":{"padding":"\(String(repeating: "x", count: padding))"}},\
      "spec":{"replicas":\(replicas),"selector":{"matchLabels":\(labels)},\
      "template":{"metadata":{"labels":\(labels)},"spec":{"containers":[{"name":"main",\
      "image":"none","command":["serve"]}]}}},"status":{"replicas":0}}
      """)
  }

  /// Returns the number of existing pods, by ReplicaSet.
  func pods() async throws -> [String: Int] {
    let outcome = try await etcdctl.run([
      "get", "/registry/pods/default/", "--prefix", "--keys-only",
    ])
    var counts: [String: Int] = [:]
    for line in outcome.output.split(separator: "\n") {
      guard let name = line.split(separator: "/").last, let dash = name.lastIndex(of: "-") else {
        continue
      }
      counts[String(name[..<dash]), default: 0] += 1
    }
    return counts
  }

  func rangesServed(_ cluster: StoreCluster) async throws -> [String] {
    var counters: [String] = []
    for index in cluster.members.indices {
      let body = try await cluster.curl().run([cluster.clientURL(index) + "/metrics"]).output
      counters += body.split(separator: "\n").filter { $0.hasPrefix("etcd_mvcc_range_total ") }
        .map(String.init)
    }
    return counters
  }
}

extension RunningProgram {
  /// The program's standard error output.
  fileprivate var log: String {
    do { return try errors() } catch { return "no log: \(error)" }
  }

  fileprivate var exitDescription: String {
    do { return try poll().map { "\($0)" } ?? "runs" } catch { return "\(error)" }
  }
}
