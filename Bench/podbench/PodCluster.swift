import Base
import Benchmark
import Cryptography
import EventLoop
import JSON
import Linux

/// A pod that has become Ready.
struct StartedPod: Sendable {
  let name: String
  let folder: String
  /// From just before its creation was asked for until the watch told of it.
  let bound: Duration
  let ready: Duration

  var bundle: String { folder + "/containers/main" }
}

/// A cluster of `keelson up` with one node and one image, whose pods are watched.
final class PodCluster: Sendable {
  let folder: String
  /// One for each pod that is started at once, all connected beforehand.
  private let clients: [APIConnection]
  private let watcher: APIConnection
  private let sightings = Guarded<[String: Sighting]>([:])

  private struct Sighting {
    var latest = JSONValue.null
    var bound: Instant?
    var ready: Instant?
    var isDeleted = false
  }

  private static let image = "podbench:1"
  private static let namespace = "/api/v1/namespaces/default"
  private static let limit = Duration.seconds(120)

  init(_ plan: BenchPlan, folder: String, loop: EventLoop) async throws {
    self.folder = folder
    for command in [
      ["up", "--runtime", "containers", "--members", "\(plan.members)"],
      ["image", "build", Self.image, "--from-host", "busybox"],
    ] {
      try runToEnd(plan.keelson, command + ["--dir", folder], log: folder + "/podbench.log")
    }
    let user = folder + "/pki/api/kubernetes-admin"
    let credentials = TLSCredentials(certificateFile: user + ".crt", privateKeyFile: user + ".key")
    let tls = try TLSContext(
      .client(credentials, trustedFile: folder + "/pki/api-ca.crt", protocols: ["http/1.1"]))
    // Nobody else is in this network to take the usual port.
    let address = SocketAddress(.loopbackV4, port: 6443)
    clients = try (0..<max(1, plan.atOnce)).map { _ in
      try APIConnection(to: address, tls: tls, loop: loop)
    }
    watcher = try APIConnection(to: address, tls: tls, loop: loop)
    await watcher.watch(Self.namespace + "/pods?watch=1") { [self] in saw($0) }
    for client in clients {
      try await wait(for: "the default service account") {
        try await client.send("GET", Self.namespace + "/serviceaccounts/default").status == 200
      }
    }
  }

  /// Creates pods with all defaults, their token included, and waits until they are Ready.
  func start(_ count: Int, probedBy probe: [String]? = nil) async throws -> [StartedPod] {
    let first = sightings.with { $0.count }
    let names = (first..<first + count).map { "pod-\($0)" }
    let began = Machine.now()
    try await withThrowingTaskGroup(of: Void.self) { group in
      for (offset, client) in clients.prefix(count).enumerated() {
        let own = stride(from: offset, to: count, by: clients.count).map { names[$0] }
        group.addTask {
          for name in own {
            try await client.create(Self.namespace + "/pods", Self.manifest(name, probe).text())
          }
        }
      }
      try await group.waitForAll()
    }
    var pods: [StartedPod] = []
    for name in names {
      try await wait(for: "\(name) to be Ready: \(sighting(name).latest["status"]?.text() ?? "")") {
        let seen = sighting(name)
        guard let bound = seen.bound, let ready = seen.ready else { return false }
        let place = "\(folder)/nodes/n1/pods/\(seen.latest["metadata"]?["uid"]?.string ?? "")"
        pods.append(
          StartedPod(name: name, folder: place, bound: bound - began, ready: ready - began))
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
        sighting(pod.name).isDeleted && !Files.exists(pod.folder)
      }
    }
  }

  /// Waits until a second has brought no new Event: a node writes them after the fact.
  func settle() async throws {
    var last: Int?
    try await wait(for: "the node to finish writing Events", pause: .seconds(1)) {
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

  private func sighting(_ name: String) -> Sighting { sightings.with { $0[name] ?? Sighting() } }

  private func saw(_ line: Bytes) {
    let now = Machine.now()
    let event: JSONValue
    do {
      event = try JSONValue(parsing: line)
    } catch {
      return say("the watch returned invalid JSON: \(error)")
    }
    guard let pod = event["object"], let name = pod["metadata"]?["name"]?.string else { return }
    var seen = sighting(name)
    seen.latest = pod
    seen.isDeleted = event["type"]?.string == "DELETED"
    if seen.bound == nil, pod["spec"]?["nodeName"] != nil { seen.bound = now }
    if seen.ready == nil, pod.hasCondition("Ready") { seen.ready = now }
    sightings.with { $0[name] = seen }
  }

  private func wait(
    for what: @autoclosure () -> String, pause: Duration = .milliseconds(10),
    _ holds: () async throws -> Bool
  ) async throws {
    let deadline = Machine.now() + Self.limit
    while try await !holds() {
      guard Machine.now() < deadline else {
        throw BenchError.refused("timed out waiting for \(what())")
      }
      try await Task.sleep(for: pause)
    }
  }
}
