import Base
import Benchmark
import Cryptography
import EventLoop
import JSON
import Linux

/// A cluster of `keelson up` with one node, whose pods are containers.
struct PolicyCluster {
  private let node: BenchNode
  private let directory: String
  private let api: APIConnection

  private static let image = "netbench:1"
  private static let pods = "/api/v1/namespaces/default/pods"
  private static let policies = "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies"

  /// Runs `body` with a new cluster, and then removes it, because its control groups would outlive
  /// this process.
  static func with(_ node: BenchNode, _ body: (PolicyCluster) throws -> Void) throws {
    let directory = node.directory + "/cluster"
    func keelson(_ arguments: String...) throws {
      try runToCompletion(
        node.plan.keelson, arguments + ["--dir", directory], log: node.directory + "/up.log")
    }
    // The node must not write to the host's /var/log and /var/lib/kubelet.
    for hidden in ["/var/log", "/var/lib"] where !directory.hasPrefix(hidden + "/") {
      try runToCompletion(
        "/bin/mount", ["-t", "tmpfs", "private", hidden], log: node.directory + "/up.log")
    }
    let outcome = Result {
      try keelson("up", "--runtime", "containers", "--members", "1", "--nodes", "1")
      try keelson("image", "build", image, "--from-host", "busybox")
      try body(PolicyCluster(node, directory: directory))
    }
    try keelson("down", "--purge", "--delete-backups", "--yes")
    try outcome.get()
  }

  private init(_ node: BenchNode, directory: String) throws {
    (self.node, self.directory) = (node, directory)
    let user = directory + "/pki/api/kubernetes-admin"
    let credentials = TLSCredentials(certificateFile: user + ".crt", privateKeyFile: user + ".key")
    let tls = try TLSContext(
      .client(credentials, trustedFile: directory + "/pki/api-ca.crt", protocols: ["http/1.1"]))
    // The default port is free, because this network namespace is private.
    api = try APIConnection(to: SocketAddress(.loopbackV4, port: 6443), tls: tls, loop: node.loop)
    try node.wait(for: "the default service account") {
      try call("GET", "/api/v1/namespaces/default/serviceaccounts")["items"]?[0] != nil
    }
  }

  /// Starts a pod and returns its address. Its network namespace gets the pod's name in `ip netns`.
  func startPod(_ name: String) throws -> String {
    var pod = try createPod(name, scheduler: "default-scheduler")
    try node.wait(for: "the pod \(name)") {
      pod = try call("GET", "\(Self.pods)/\(name)")
      return pod.hasCondition("Ready")
    }
    let uid = pod["metadata"]?["uid"]?.string ?? ""
    try Files.makeDirectories("/run/netns")
    try Files.makeSymbolicLink(
      "/run/netns/\(name)", to: "\(directory)/nodes/n1/pods/\(uid)/sandbox/net")
    return pod["status"]?["podIP"]?.string ?? ""
  }

  /// Creates a pod that has an address but does not run. To this node it is a pod of another node.
  func addRemotePod(_ name: String, at address: String) throws {
    _ = try createPod(name, scheduler: "nobody")
    try call("PATCH", "\(Self.pods)/\(name)/status", ["status": ["podIP": .string(address)]])
  }

  func label(_ pod: String, _ key: String, _ value: String) throws {
    try call("PATCH", "\(Self.pods)/\(pod)", ["metadata": ["labels": [key: .string(value)]]])
  }

  func addPolicy(_ name: String, _ spec: JSONValue) throws {
    try call("POST", Self.policies, ["metadata": ["name": .string(name)], "spec": spec])
  }

  /// Returns the CPU time of the agent, and that of all the cluster's processes together.
  func cpu() throws -> (agent: Duration, all: Duration) {
    func time(_ file: String) throws -> Duration {
      let digits = try Files.read("\(directory)/run/\(file)").text.prefix(while: \.isNumber)
      return try ProcessUsage.exactCPU(of: Int32(digits) ?? 0)
    }
    let files = try Files.list(directory + "/run").filter { $0.hasSuffix(".pid") }
    return try (time("n1.pid"), files.map(time).reduce(.zero, +))
  }

  private func createPod(_ name: String, scheduler: String) throws -> JSONValue {
    let main: JSONValue = [
      "name": "main", "image": .string(Self.image), "command": ["sleep", "1d"],
    ]
    let spec: JSONValue = [
      "schedulerName": .string(scheduler), "terminationGracePeriodSeconds": 1, "containers": [main],
    ]
    return try call("POST", Self.pods, ["metadata": ["name": .string(name)], "spec": spec])
  }

  @discardableResult
  private func call(_ method: Bytes, _ path: String, _ body: JSONValue? = .none) throws -> JSONValue
  {
    let type: Bytes = method == "PATCH" ? "application/merge-patch+json" : "application/json"
    let response = try node.loop.runBlocking { [api] in
      try await api.send(method, path, type, body: Bytes(body?.text() ?? ""))
    }
    guard response.status < 300 else {
      throw BenchError.checkFailed("\(path): \(response.body.text)")
    }
    return try JSONValue(parsing: response.body)
  }
}
