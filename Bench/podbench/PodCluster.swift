import Base
import Benchmark
import Cryptography
import EventLoop
import JSON
import Linux

/// A pod that has become Ready.
struct StartedPod: Sendable {
  let name: String
  let directory: String
  /// The times from just before the create request until the watch reported the pod as bound and as
  /// Ready.
  let bound: Duration
  let ready: Duration

  var bundle: String { directory + "/containers/main" }
}

/// A cluster of `keelson up` with one node and one image, whose pods are watched.
final class PodCluster: Sendable {
  let directory: String
  /// One connection for each concurrently started pod, all connected in advance.
  private let clients: [APIConnection]
  private let watcher: APIConnection
  private let observations = Guarded<[String: Observation]>([:])

  private struct Observation {
    var latest = JSONValue.null
    var bound: Instant?
    var ready: Instant?
    var isDeleted = false
  }

  private static let image = "podbench:1"
  private static let namespace = "/api/v1/namespaces/default"
  private static let timeout = Duration.seconds(120)

  init(_ plan: BenchPlan, directory: String, loop: EventLoop) async throws {
    self.directory = directory
    for command in [
      ["up", "--runtime", "containers", "--members", "\(plan.members)"],
      ["image", "build", Self.image, "--from-host", "busybox"],
    ] {
      try runToCompletion(
        plan.keelson, command + ["--dir", directory], log: directory + "/podbench.log")
    }
    let user = directory + "/pki/api/kubernetes-admin"
    let credentials = TLSCredentials(certificateFile: user + ".crt", privateKeyFile: user + ".key")
    let tls = try TLSContext(
      .client(credentials, trustedFile: directory + "/pki/api-ca.crt", protocols: ["http/1.1"]))
    // The default port is free, because this network namespace is private.
    let address = SocketAddress(.loopbackV4, port: 6443)
    clients = try (0..<max(1, plan.concurrent)).map { _ in
      try APIConnection(to: address, tls: tls, loop: loop)
    }
    watcher = try APIConnection(to: address, tls: tls, loop: loop)
    await watcher.watch(Self.namespace + "/pods?watch=1") { [self] in handleWatchLine($0) }
    for client in clients {
      try await wait(for: "the default service account") {
        try await client.send("GET", Self.namespace + "/serviceaccounts/default").status == 200
      }
    }
  }

  /// Creates pods with all defaults, their token included, and waits until they are Ready.
  func start(_ count: Int, probedBy probe: [String]? = nil) async throws -> [StartedPod] {
    let first = observations.withLock { $0.count }
    let names = (first..<first + count).map { "pod-\($0)" }
    let startTime = Machine.now()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (offset, client) in clients.prefix(count).enumerated() {
        let clientNames = stride(from: offset, to: count, by: clients.count).map { names[$0] }
        group.addTask {
          for name in clientNames {
            try await client.create(Self.namespace + "/pods", Self.manifest(name, probe).text())
          }
        }
      }
      try await group.waitForAll()
    }
    var pods: [StartedPod] = []
    for name in names {
      try await wait(
        for: "\(name) to be Ready: \(observation(name).latest["status"]?.text() ?? "")"
      ) {
        let observed = observation(name)
        guard let bound = observed.bound, let ready = observed.ready else { return false }
        let podDirectory =
          "\(directory)/nodes/n1/pods/\(observed.latest["metadata"]?["uid"]?.string ?? "")"
        pods.append(
          StartedPod(
            name: name, directory: podDirectory, bound: bound - startTime, ready: ready - startTime)
        )
        return true
      }
    }
    return pods
  }

  func remove(_ pods: [StartedPod]) async throws {
    for pod in pods {
      _ = try await clients[0].send("DELETE", "\(Self.namespace)/pods/\(pod.name)")
    }
    for pod in pods {
      try await wait(for: "pod \(pod.name) to be deleted") {
        observation(pod.name).isDeleted && !Files.exists(pod.directory)
      }
    }
  }

  /// Waits until no new Event appears for a second, because a node writes them asynchronously.
  func waitForEvents() async throws {
    var last: Int?
    try await wait(for: "the node to finish writing Events", interval: .seconds(1)) {
      let size = try await clients[0].send("GET", Self.namespace + "/events").body.count
      defer { last = size }
      return size == last
    }
  }

  private static func manifest(_ name: String, _ probe: [String]?) -> JSONValue {
    let readiness = probe.map { command -> JSONValue in
      ["exec": ["command": .array(command.map { .string($0) })], "periodSeconds": 1]
    }
    let container: JSONValue = [
      "name": "main", "image": .string(image), "command": ["sleep", "86400"],
      "readinessProbe": readiness ?? .null,
    ]
    return [
      "apiVersion": "v1", "kind": "Pod", "metadata": ["name": .string(name)],
      "spec": ["terminationGracePeriodSeconds": 1, "containers": [container]],
    ]
  }

  private func observation(_ name: String) -> Observation {
    observations.withLock { $0[name] ?? Observation() }
  }

  private func handleWatchLine(_ line: Bytes) {
    let now = Machine.now()
    let event: JSONValue
    do {
      event = try JSONValue(parsing: line)
    } catch {
      return printLine("the watch returned invalid JSON: \(error)")
    }
    guard let pod = event["object"], let name = pod["metadata"]?["name"]?.string else { return }
    var observed = observation(name)
    observed.latest = pod
    observed.isDeleted = event["type"]?.string == "DELETED"
    if observed.bound == nil, pod["spec"]?["nodeName"] != nil { observed.bound = now }
    if observed.ready == nil, pod.hasCondition("Ready") { observed.ready = now }
    observations.withLock { $0[name] = observed }
  }

  private func wait(
    for condition: @autoclosure () -> String, interval: Duration = .milliseconds(10),
    _ isMet: () async throws -> Bool
  ) async throws {
    let deadline = Machine.now() + Self.timeout
    while try await !isMet() {
      guard Machine.now() < deadline else {
        throw BenchError.checkFailed("timed out waiting for \(condition())")
      }
      try await Task.sleep(for: interval)
    }
  }
}
