import Base
import ClusterCore
import CommandKit
import DeliveryCore
import EventLoop
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Objects
import Transport

/// The API requests of one `keelson rollout` command for one Rollout.
struct RolloutSession {
  private let api: APIClient
  private let objectReference: APIObjectReference
  /// The Deployment's generation. A status with a lower one describes an earlier rollout.
  private let generation: Int64

  private static let kinds = ["deployment", "deployments", "deploy", "deployment.apps", "rollout"]
  private static let responseTimeout = Duration.seconds(15)
  private static let notResponding = CommandError(
    "the rollout controller is not responding",
    advice: "check the status of the rollouts add-on with: keelson addon list rollouts")

  /// The operand is a name, optionally preceded by its kind, as with kubectl.
  init(_ values: FlagValues, loop: EventLoop) async throws {
    var parts = values.operands.flatMap { $0.split(byte: "/").map(String.init) }
    if parts.count == 2, Self.kinds.contains(parts[0]) { parts.removeFirst() }
    guard parts.count == 1 else {
      throw InvalidFlagError("specify the name of one Rollout or Deployment")
    }
    api = try values.apiClient(loop: loop)
    let given = PercentEncoding.encoded(values.text("namespace"))
    let namespace = given.isEmpty ? api.context.namespace : given
    let name = PercentEncoding.encoded(parts[0])
    objectReference = APIObjectReference(
      "keelson.dev/v1", "Rollout", namespace: namespace, name: name)
    let deployment = APIObjectReference("apps/v1", "Deployment", namespace: namespace, name: name)
    let metadata = try await api.get(deployment.path)?["metadata"]
    generation = metadata?["generation"]?.int64 ?? 0

    // Check the ConfigMap that enables the add-on, because the Rollout kind outlives the add-on if
    // it has objects. Only a 404 counts, because not every user may read that ConfigMap.
    let isDisabled =
      try await api.send("GET", APIObjectReference.replicaOverrideSwitch.path).status.rawValue
      == 404
    guard !isDisabled, let found = try await api.get(objectReference.watchPath)?["items"]?.array
    else {
      throw CommandError(
        "the rollouts add-on is not enabled",
        advice: "for an ordinary rolling update, use 'kubectl rollout'; for canary and blue-green "
          + "rollouts, run: keelson addon enable rollouts")
    }
    if found.isEmpty, metadata?["annotations"]?[ReplicaOverride.strategyAnnotation]?.string == nil {
      throw CommandError(
        "\(namespace)/\(name) is neither a Rollout nor a Deployment with the annotation "
          + ReplicaOverride.strategyAnnotation,
        advice: "list rollouts with 'kubectl get rollouts -A', or see 'keelson help canaries'")
    }
  }

  /// Prints the current status and, with a time limit, each change until the rollout finishes.
  func showStatus(for limit: Duration?) async throws -> Int32 {
    var shown = try await currentState().summary
    printSummary(shown)
    if let limit {
      let finished = try await api.wait(for: objectReference.watchPath, within: limit) { found in
        guard let summary = summary(in: found) else { return found.isEmpty }
        if summary != shown { printSummary(summary) }
        shown = summary
        return summary.phase == .healthy || summary.phase == .degraded
      }
      guard let finished else {
        throw CommandError(
          "timed out waiting for the rollout (--timeout); it is still in progress",
          advice: "to continue waiting, run this command again")
      }
      if finished.isEmpty { throw CommandError("\(objectReference) was deleted", advice: "") }
    }
    return shown.phase == .degraded ? 1 : 0
  }

  /// Sends the request to the controller, and prints the resulting state.
  func send(_ request: RolloutUserAction) async throws -> Int32 {
    let (rollout, summary) = try await currentState()
    if let reason = request.rejectionReason(to: rollout) {
      throw CommandError("\(objectReference.name): \(reason)", advice: summary.message)
    }
    try await patchStatus(request: .string(request.rawValue))
    do { printSummary(try await currentState().summary) } catch {
      // Withdraw the request, so that it does not take effect unexpectedly hours later.
      try await patchStatus(request: .null)
      throw error
    }
    return 0
  }

  private func patchStatus(request: JSONValue) async throws {
    try await api.patch(objectReference.path + "/status", merging: ["status": ["request": request]])
  }

  /// Waits until the controller has observed all writes so far, and returns the Rollout and its
  /// summary.
  private func currentState() async throws -> (rollout: JSONValue, summary: RolloutSummary) {
    let found = try await api.wait(for: objectReference.watchPath, within: Self.responseTimeout) {
      summary(in: $0) != nil
    }
    guard let found, let summary = summary(in: found) else { throw Self.notResponding }
    return (found[0], summary)
  }

  private func summary(in found: [JSONValue]) -> RolloutSummary? {
    found.first.flatMap { RolloutSummary(of: $0, deploymentGeneration: generation) }
  }

  private func printSummary(_ summary: RolloutSummary) {
    printOutput("\(summary.phase.rawValue): \(summary.message)")
  }
}
