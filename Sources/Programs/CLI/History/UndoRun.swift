import APIServerCore
import Base
import CLICore
import CommandKit
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects

/// Sends the writes of an undo as the user, and asks for a new plan until nothing is left.
struct UndoRun {
  var query: HistoryQuery
  var isForced = false
  var timeout = Duration.seconds(120)
  let log: @Sendable (String) -> Void
  /// The path and the action of each step that has succeeded.
  private(set) var written: Set<[String]> = []
  /// The paths of the objects that have changed between a plan and its write.
  private(set) var outdated: Set<String> = []

  /// A write can fail until a controller has acted, for example by creating a service account.
  private static let retriesMax = 5
  /// Without these, later objects would fail, or would start with an empty volume.
  private static let prerequisites = ["namespaces", "persistentvolumeclaims"]

  /// Returns the first plan, once the deletions that it reverts have finished.
  mutating func prepare() async throws -> JSONValue {
    var plan = try await query.send(.undo)
    for name in ["tag", "until"] { query.parameters[name] = plan.text(name) }
    if let first = plan.texts("terminating").first {
      log("Waiting for a deletion to finish: \(first)")
    }
    let deadline = Machine.now() + timeout
    while let object = plan.texts("terminating").first {
      guard Machine.now() < deadline else {
        throw CommandError(
          "nothing was changed, because a deletion has not finished: \(object)",
          advice: "find the cause with 'keelson why', and then run this command again")
      }
      try await query.client.loop.sleep(for: .milliseconds(250))
      plan = try await query.send(.undo)
    }
    return plan
  }

  /// Refuses a plan that has conflicts, or a write that the user may not make. Returns the updates
  /// and deletions that admission rejects in a dry run.
  func check(_ plan: JSONValue) async throws -> [String] {
    var rejections: [String] = []
    try checkConflicts(plan)
    for step in plan.at("steps").elements {
      do {
        try await send(step, by: query.client, isDryRun: true)
      } catch {
        if error.status == 403, error.description.contains(bytes: "is forbidden: User \"") {
          throw CommandError("\(error); nothing was changed")
        }
        // A creation can depend on an earlier step, such as the creation of its namespace.
        if step["action"] != "create", [400, 403, 422].contains(error.status) {
          rejections.append("\(step.objectArguments): \(error)")
        }
      }
    }
    return rejections
  }

  /// Returns what has failed.
  mutating func perform(_ first: JSONValue) async throws -> [String] {
    let approved = Set(first.at("steps").elements.map(\.stepPath))
    var (plan, failures, retries) = (first, [String](), 0)
    while retries < Self.retriesMax {
      // The preview did not show other objects. A write is not repeated if a webhook changes it.
      let steps = plan.at("steps").elements.filter {
        approved.contains($0.stepPath) && !written.contains([$0.stepPath, $0.text("action")])
      }
      failures = []
      guard !steps.isEmpty else { break }
      try checkConflicts(plan)
      let progress = written.count + outdated.count
      failures = await write(steps, tag: plan.text("tag"))
      if written.count + outdated.count == progress {
        try await query.client.loop.sleep(for: .milliseconds(100 << retries))
        retries += 1
      }
      do {
        plan = try await query.send(.undo)
      } catch {
        return failures + ["\(error); run the command again to continue"]
      }
    }
    if failures.isEmpty {
      failures = plan.at("steps").elements.map {
        "\($0.objectArguments): a webhook or another client has changed it again"
      }
    }
    for claim in plan.texts("recovering") {
      if let failure = try await awaitVolume(ofClaimAt: claim) { failures.append(failure) }
    }
    return failures + plan.texts("problems").filter { !first.texts("problems").contains($0) }
  }

  private func checkConflicts(_ plan: JSONValue) throws {
    guard !isForced, let conflict = plan.texts("conflicts").first else { return }
    throw CommandError(
      Report.line("the undo would overwrite a later change: \(conflict)")
        + (written.isEmpty ? "; nothing was changed" : ""),
      advice: "to overwrite it, add --force")
  }

  /// Returns the failures.
  private mutating func write(_ steps: [JSONValue], tag: String) async -> [String] {
    var failures: [String] = []
    for (position, step) in steps.enumerated() {
      let isLast = position == steps.count - 1 && failures.isEmpty
      do {
        try await write(step, as: tag + (isLast ? "" : "+"))
      } catch {
        failures.append("\(step.objectArguments): \(error)")
        // Planning again at once keeps the order: pods must get the restored service account.
        let isOutdated = error.status == 409 && outdated.insert(step.stepPath).inserted
        if isOutdated || error.status == nil || Self.prerequisites.contains(step.text("resource")) {
          return failures
            + (isLast ? [] : ["the objects after it; run the command again to continue"])
        }
      }
    }
    return failures
  }

  private mutating func write(_ step: JSONValue, as tag: String) async throws(APIFailure) {
    var client = query.client
    client.userAgent = tag
    try await send(step, by: client, isDryRun: false)
    written.insert([step.stepPath, step.text("action")])
    log("\(step.objectArguments) \(step.text("action"))d")
    guard let managers = step["request"]?["managedFields"] else { return }
    do {
      try await client.patch(
        step.stepPath, merging: ["metadata": ["managedFields": managers]])
    } catch {
      log("Warning: the next server-side apply of it may need --force-conflicts: \(error)")
    }
  }

  private func send(_ step: JSONValue, by client: APIClient, isDryRun: Bool)
    async throws(APIFailure)
  {
    var (path, body) = (step.stepPath, step.at("request", "body"))
    let method: Bytes =
      step["action"] == "create" ? "POST" : step["action"] == "update" ? "PUT" : "DELETE"
    if method == "POST" { path = Files.folder(of: path) }
    // The options in the body of a DELETE replace those in the query.
    if isDryRun, method == "DELETE" { body = body.merging(["dryRun": ["All"]]) }
    try await client.call(
      method, path + (isDryRun ? "?dryRun=All" : ""), sending: body, as: "application/json")
  }

  /// Returns nil once the claim has its data, or else the reason why it does not.
  private func awaitVolume(ofClaimAt path: String) async throws -> String? {
    let deadline = Machine.now() + timeout
    while let claim = try await query.client.get(path), claim.at("status", "phase") != "Bound" {
      let selector = "involvedObject.uid%3D\(claim.uid),reason%3DProvisioningFailed"
      let events = try? await query.client.list(
        "/api/v1/namespaces/\(claim.namespace)/events?fieldSelector=\(selector)")
      let messages = (events ?? []).map { $0.text("message") }
      let loss = messages.first { $0.contains(bytes: VolumeRecovery.lostMessage) }
      guard loss == nil, Machine.now() < deadline else {
        return "the data of persistentvolumeclaim/\(claim.name) -n \(claim.namespace): "
          + (loss ?? messages.last ?? "its node has not recovered the volume yet; see 'keelson why'")
      }
      try await query.client.loop.sleep(for: .milliseconds(200))
    }
    return nil
  }
}

extension JSONValue {
  fileprivate var stepPath: String { at("request").text("path") }
}
