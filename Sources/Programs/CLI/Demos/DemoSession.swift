import Base
import JSON
public import KubeClient
import Linux
import Objects

/// One run of a demo. It creates a dedicated namespace, and prints the steps and observations.
public struct DemoSession: Sendable {
  let client: APIClient
  let nodes: DemoNodes
  /// The name of the demo's namespace, and also of its PriorityClass.
  let namespace: String
  private let demonstration: String
  private let output: @Sendable (String) -> Void
  private let startTime = Machine.now()

  /// Creates a session without contacting the cluster. `output` prints a line.
  public init(
    for demonstration: Demonstration, on nodes: DemoNodes, client: APIClient,
    output: @escaping @Sendable (String) -> Void
  ) {
    self.demonstration = demonstration.name
    self.nodes = nodes
    self.client = client
    self.output = output
    namespace = "demo-\(demonstration.name)-\(String(Machine.randomUInt64(), radix: 36).suffix(6))"
  }

  func createNamespace() async throws {
    printStep(
      "The demo creates its own namespace. All commands below run in that namespace.",
      "create namespace \(namespace)")
    let labels: JSONValue = ["keelson.dev/demo": .string(demonstration)]
    let level = nodes.runContainers ? "baseline" : "privileged"
    let own: JSONValue = [
      "keelson.dev/demo": .string(demonstration),
      "pod-security.kubernetes.io/enforce": .string(level),
    ]
    let created = try await create(.namespace, namespace, ["metadata": ["labels": own]])
    let owner: JSONValue = [
      "apiVersion": "v1", "kind": "Namespace", "name": .string(namespace),
      "uid": created["metadata"]?["uid"] ?? "",
    ]
    // The demo's pods preempt no other pods, and can be preempted by all of them.
    let priority: JSONValue = [
      "metadata": ["labels": labels, "ownerReferences": [owner]], "value": -1_000_000_000,
      "preemptionPolicy": "Never",
    ]
    try await create(.priorityClass, namespace, priority)
    try await watch(.serviceAccount, "default", for: "the namespace's service account") { _ in true
    }
  }

  /// Deletes the demo's objects and waits for their deletion, unless `keeping` is true.
  public func cleanUp(keeping: Bool) async throws {
    let deletion = "delete namespace \(namespace)"
    guard !keeping else { return printStep("The namespace was kept. To delete it, run:", deletion) }
    printStep("Cleaning up.", deletion)
    try await delete(.namespace, namespace)
    try await delete(.priorityClass, namespace)
    try await awaitDeletion(.namespace, namespace)
    printObservation("the namespace was deleted")
  }

  // MARK: - Output

  /// Prints a step, with the equivalent kubectl commands.
  func printStep(_ sentence: String, _ commands: String..., program: String = "kubectl") {
    output("\n" + sentence)
    for command in commands { output("  $ \(program) \(command)") }
  }

  /// Prints an observation, with the time since the run started.
  func printObservation(_ observation: String) {
    let tenths = (Machine.now() - startTime).milliseconds / 100
    output("\(tenths < 100 ? "   " : "  ")\(tenths / 10).\(tenths % 10) s  \(observation)")
  }

  /// Prints an observation, or throws if it is not the expected one.
  func checkObservation(_ observation: String, expecting expectation: String, _ isMet: Bool) throws
  {
    guard isMet else { throw DemoFailure("expected \(expectation), but \(observation)") }
    printObservation(observation)
  }

  // MARK: - API requests

  @discardableResult
  func create(_ kind: Kind, _ name: String, _ fields: JSONValue) async throws -> JSONValue {
    try Task.checkCancellation()
    var object = fields.object ?? JSONObject()
    object["apiVersion"] = .string(kind.apiVersion)
    object["kind"] = .string(kind.name)
    object.editMember("metadata") { $0["name"] = .string(name) }
    return try await client.create(.object(object), in: path(of: kind))
  }

  func patch(_ kind: Kind, _ name: String, _ change: JSONValue) async throws {
    try await client.patch("\(path(of: kind))/\(name)", merging: change)
  }

  func delete(_ kind: Kind, _ name: String) async throws {
    try await client.delete("\(path(of: kind))/\(name)")
  }

  func path(of kind: Kind) -> String {
    let root = kind.group.isEmpty ? "/api" : "/apis"
    let scope = kind.isNamespaced ? "/namespaces/\(namespace)" : ""
    return "\(root)/\(kind.apiVersion)\(scope)/\(kind.plural)"
  }
}
