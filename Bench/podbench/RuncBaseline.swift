import Base
import Benchmark
import JSON
import Linux

/// Runs containers without Keelson, for comparison.
///
/// They use a running pod's config.json, so their namespaces, root and volumes already exist.
/// Creating those counts against Keelson.
struct RuncBaseline: Sendable {
  private let directory: String
  private let configuration: JSONObject
  private let runc: String

  init(like model: StartedPod, in directory: String) throws {
    self.directory = directory
    configuration =
      try JSONValue(parsing: Files.read(model.bundle + "/config.json")).object ?? JSONObject()
    runc = try Tool.runc.path()
  }

  /// Creates the bundles of `count` containers, and removes the containers after `body`.
  func withBundles<Value>(
    _ count: Int, _ body: ([String]) async throws -> Value
  ) async throws -> Value {
    let names = (0..<count).map { "alone-\($0)" }
    for name in names {
      var containerConfiguration = configuration
      // Use the pod's control group, which `keelson down` removes however this program exits.
      var linux = containerConfiguration["linux"]?.object ?? JSONObject()
      linux["cgroupsPath"] = .string("\(linux["cgroupsPath"]?.string ?? "")-\(name)")
      containerConfiguration["linux"] = .object(linux)
      try Files.makeDirectories(bundle(name))
      try Files.replace(
        bundle(name) + "/config.json", with: Bytes(JSONValue.object(containerConfiguration).text()))
    }
    let value = try await body(names)
    for name in names { try run(["delete", "--force", name], for: name) }
    try Files.removeTree(directory)
    return value
  }

  /// Runs `runc create` and `runc start` for all containers concurrently, and returns the time that
  /// each took.
  func start(_ names: [String]) async throws -> [Duration] {
    let (ends, continuation) = AsyncStream.makeStream(of: Result<Duration, any Error>.self)
    let startTime = Machine.now()
    for name in names {
      // Use threads, because tasks have only one thread per processor and would block each other.
      try Thread.start(name: name) {
        let end = Result {
          try run(["create", "--bundle", bundle(name), name], for: name)
          try run(["start", name], for: name)
          return Machine.now() - startTime
        }
        continuation.yield(end)
      }
    }
    return try await ends.prefix(names.count).reduce(into: []) { $0.append(try $1.get()) }
  }

  func execute(_ command: [String], in name: String) throws {
    try run(["exec", name] + command, for: name)
  }

  /// Starts a container as CRI-O and Podman do, and returns the pids of conmon and the container.
  func startUnderConmon(_ name: String) async throws -> (conmon: Int32, container: Int32) {
    let bundle = bundle(name)
    let arguments = [
      "--api-version", "1", "--cid", name, "--cuuid", name, "--name", name, "--bundle", bundle,
      "--runtime", runc, "--runtime-arg", "--root=\(directory)/state", "--full-attach",
      "--log-path", bundle + "/output", "--conmon-pidfile", bundle + "/conmon",
      "--container-pidfile", bundle + "/container",
    ]
    try runToCompletion(Tool.conmon.path(), arguments, log: bundle + "/log")
    let deadline = Machine.now() + .seconds(30)
    while !Files.exists(bundle + "/container") {
      guard Machine.now() < deadline else {
        throw BenchError.checkFailed("conmon did not create a container")
      }
      try await Task.sleep(for: .milliseconds(10))
    }
    try run(["start", name], for: name)
    return (try pid(in: bundle + "/conmon"), try pid(in: bundle + "/container"))
  }

  private func bundle(_ name: String) -> String { "\(directory)/\(name)" }

  private func run(_ arguments: [String], for name: String) throws {
    try runToCompletion(
      runc, ["--root", directory + "/state"] + arguments, log: bundle(name) + "/log")
  }
}

/// Reads the pid at the start of a file.
func pid(in path: String) throws -> Int32 {
  guard let pid = Int32(try Files.read(path).text.prefix { $0.isNumber }) else {
    throw BenchError.checkFailed("\(path) does not contain a process ID")
  }
  return pid
}
