import Base
import JSON
import Linux
import NodeAgent
import NodeAgentCore

/// A black-box test cluster that `keelson up` created in its own directory.
struct UpCluster {
  let scratch: ScratchDirectory
  let path: String
  private let keelson: Program

  /// Runs `body`, and stops all of the cluster's processes even if it throws.
  ///
  /// `wrap` returns the program that runs keelson as another user, who owns the `home` subdirectory
  /// of the given directory.
  static func with(
    as wrap: (Program, ScratchDirectory) async throws -> Program = { keelson, _ in keelson },
    _ body: (UpCluster) async throws -> Void
  ) async throws {
    let scratch = try ScratchDirectory()
    let program = try await wrap(try Program.keelson.get(), scratch)
    let cluster = UpCluster(scratch: scratch, path: "\(scratch.path)/home/d", keelson: program)
    do {
      try await body(cluster)
      try await cluster.stop()
    } catch {
      try await cluster.stop()
      throw error
    }
  }

  /// Runs a command. A new cluster uses the process runtime, so that no test contacts a registry or
  /// changes the host's network. A later `up` must remember that setting.
  func run(_ arguments: [String], within limit: Duration = .seconds(60)) async throws
    -> ProgramResult
  {
    let isNew = ["up", "start"].contains(arguments[0]) && !Files.exists("\(path)/cluster.json")
    let runtime = isNew ? ["--runtime", "process"] : []
    return try await keelson.run(arguments + runtime + ["--dir", path], within: limit)
  }

  /// Runs an object command, which finds the store through the directory's `client.json`.
  func runObjectCommand(_ arguments: [String], input: String = "") async throws -> ProgramResult {
    try await keelson.with([], environment: ["KEELSON_DIR=\(path)"]).run(arguments, input: input)
  }

  func expectSuccess(_ arguments: [String]) async throws {
    let outcome = try await run(arguments)
    guard outcome.status == 0 else {
      throw ConditionTimeout(
        what: "keelson \(arguments.joined(separator: " "))", seconds: 0,
        detail: "\(outcome)\n\(logs())")
    }
  }

  /// Returns etcdctl at the cluster's endpoints, with a client's certificate.
  func etcdctl(as user: String) throws -> Program {
    try etcdctl(at: endpoints(), ca: "client-ca", leaf: "clients/\(user)")
  }

  /// Returns etcdctl at the members' ports for nodes, with a node's certificate.
  func etcdctl(asNode node: String) throws -> Program {
    let members = try JSONValue(parsing: Files.read("\(path)/cluster.json"))["members"]?.array ?? []
    let endpoints = members.compactMap { $0["nodePort"]?.int64 }.map { "https://127.0.0.1:\($0)" }
    return try etcdctl(at: endpoints, ca: "node-ca", leaf: "nodes/\(node)")
  }

  private func etcdctl(at endpoints: [String], ca: String, leaf: String) throws -> Program {
    let flags = [
      "--endpoints", endpoints.joined(separator: ","), "--cacert", "\(path)/pki/\(ca).crt",
      "--cert", "\(path)/pki/\(leaf).crt", "--key", "\(path)/pki/\(leaf).key",
    ]
    return try Program.etcdctl.get().with(flags, environment: ["ETCDCTL_API=3"])
  }

  /// Returns the number of range requests that each member has served, from its metrics, in
  /// endpoint order.
  func rangesServed() async throws -> [String] {
    var counters: [String] = []
    for endpoint in try endpoints() {
      let page = try await Program.curl.get().run([
        "--silent", "--fail", "--cacert", "\(path)/pki/client-ca.crt",
        "--cert", "\(path)/pki/clients/root.crt", "--key", "\(path)/pki/clients/root.key",
        "\(endpoint)/metrics",
      ])
      let lines = page.output.split(separator: "\n")
      counters += lines.filter { $0.hasPrefix("etcd_mvcc_range_total ") }.map(String.init)
    }
    return counters
  }

  /// Returns the endpoints from `client.json`, which other clients also read.
  func endpoints() throws -> [String] {
    let file = try JSONValue(parsing: Files.read("\(path)/client.json"))
    return (file["endpoints"]?.array ?? []).compactMap(\.string)
  }

  /// Returns the members, the agents and the supervisor by name, from the PID files.
  func processesByName() throws -> [String: ProcessIdentity] {
    var found: [String: ProcessIdentity] = [:]
    guard Files.exists("\(path)/run") else { return [:] }
    for name in try Files.list("\(path)/run") {
      guard let identity = ProcessIdentity.readPIDFile("\(path)/run/\(name)") else { continue }
      found[String(name.prefix { $0 != "." })] = identity
    }
    return found
  }

  func processes() throws -> [ProcessIdentity] {
    try processesByName().values.sorted { $0.pid < $1.pid }
  }

  /// Returns the PIDs of all pod supervisors.
  private func podSupervisors() throws -> [Int32] {
    guard Files.exists("\(path)/nodes") else { return [] }
    var found: [Int32] = []
    for node in try Files.list("\(path)/nodes") {
      let pods = "\(path)/nodes/\(node)/pods"
      guard Files.exists(pods) else { continue }
      found += try Files.list(pods).compactMap {
        try PodDirectory("\(pods)/\($0)").supervisor()?.pid
      }
    }
    return found
  }

  /// Kills all processes, starting with the supervisor.
  func killAll() async throws {
    let boot = try HostBootIdentity.bootID()
    let processesByName = try processesByName()
    let all = [processesByName["supervise"]].compactMap { $0 } + processesByName.values
    for process in all where try process.isAlive(boot: boot) {
      try Process(pid: process.pid).signal(.kill)
    }
    for pid in try podSupervisors() { try Process(pid: pid).signal(.kill) }
    try await eventually("all are dead") {
      try all.allSatisfy { try !$0.isAlive(boot: boot) } ? true : nil
    }
  }

  /// Waits until two checks, one second apart, find the same revision.
  func awaitNoWrites() async throws {
    let etcdctl = try etcdctl(as: "root")
    var last = ""
    try await eventually("nothing is written any more", within: .seconds(30)) { () -> Bool? in
      let get = try await etcdctl.run(["get", "no-such-key", "-w", "json"])
      let revision = try JSONValue(parsing: Bytes(get.output))["header"]?["revision"]
      let now = revision.map { $0.text() } ?? ""
      if now == last { return true }
      last = now
      try await Task.sleep(for: .seconds(1))
      return nil
    }
  }

  private func logs() -> String {
    guard let names = try? Files.list("\(path)/logs") else { return "no logs" }
    return names.map { name in
      let text = (try? Files.read("\(path)/logs/\(name)").text) ?? ""
      return "\(name):\n" + text.split(separator: "\n").suffix(8).joined(separator: "\n") + "\n"
    }.joined()
  }

  private func stop() async throws {
    guard Files.exists("\(path)/cluster.json") else { return }
    let down = try await run(["down"])
    if down.status != 0 { try await killAll() }
  }
}
