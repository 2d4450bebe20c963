import Base
public import DockerCore
import JSON
import KubeClient
import KubeClientCore
import Linux
import Objects

extension ProjectClient {
  /// Creates a helper pod. An interrupted command may have left one with the same name.
  func replace(_ pod: JSONValue) async throws {
    try await removeHelper(pod.address)
    try await client.create(pod, in: pod.address.collectionPath)
  }

  /// Deletes a helper pod, but not a user's pod of the same name.
  func removeHelper(_ pod: ObjectAddress) async throws {
    if try await client.get(pod.path)?.label(Mark.project) == name { try await remove([pod]) }
  }

  /// Restarts the services that restart with one that has started since `before` was read.
  public func restartDependents(since before: [ServiceWorkload]) async throws {
    let all = try await workloads()
    for workload in ServiceWorkload.dependentsToRestart(before: before, after: all) {
      guard workload.keepsFiles else {
        tell("warning: \(workload.name) was not restarted, because it would lose its files")
        continue
      }
      try await awaitDependencies(of: workload, among: all)
      try await restart([workload])
    }
  }

  private func awaitDependencies(of workload: ServiceWorkload, among all: [ServiceWorkload])
    async throws
  {
    for other in all {
      guard let condition = workload.dependencies[other.address.name], condition != .started
      else { continue }
      try await reach(Goal(condition, of: other), at: other.name)
    }
  }

  /// Starts services in dependency order. `all` contains the services that they wait for.
  public func start(_ workloads: [ServiceWorkload], among all: [ServiceWorkload]) async throws {
    for group in ServiceWorkload.inStartOrder(workloads) {
      try await concurrently(group) { workload in
        try await awaitDependencies(of: workload, among: all)
        try await start(workload)
      }
    }
  }

  /// Restarts running containers in their pods, so that they keep their IP addresses.
  public func restart(_ workloads: [ServiceWorkload]) async throws {
    for group in ServiceWorkload.inStartOrder(workloads) {
      // The restart of an earlier group can end containers of this one.
      try await concurrently(self.workloads(group.map(\.address.name))) { workload in
        guard workload.isActive, !workload.isStuck else { return try await start(workload) }
        try await release(hold(workload), of: workload)
        try await reach(Goal(.started, of: workload), at: workload.name)
      }
    }
  }

  private func start(_ workload: ServiceWorkload) async throws {
    if workload.isActive, !workload.isStuck {
      try await release(workload.containers, of: workload)
    } else if workload.startsByReplacement {
      if let reason = await refusal(of: workload.starting.body, isReplacement: true) {
        throw Finding(at: workload.name, "not started: \(reason)")
      }
      try await removeKeepingFiles(workload)
      try await createWaitingForQuota(workload.starting.body)
    } else {
      try await client.perform(workload.starting)
    }
    try await reach(Goal(.started, of: workload), at: workload.name)
    try await removeHelper(workload.placeholderAddress)
  }

  /// Has the nodes stop the containers without restarting them, and returns their final states.
  func hold(_ workload: ServiceWorkload) async throws -> [Container] {
    for container in workload.containers where !container.isFinished {
      try await annotate(container, stop: .text(graceSeconds ?? workload.graceSeconds))
    }
    let names = workload.containers.map(\.pod)
    var extended = self
    extended.timeout = .seconds(graceSeconds ?? workload.graceSeconds) + .seconds(60)
    return try await extended.wait(for: workload, toBe: "stopped") {
      !names.contains($0.pod) || !$0.isRunning && ($0.isHeld || $0.isFinished)
    }
  }

  /// Lets held containers start again. An interrupted command can also leave such containers.
  func release(_ containers: [Container], of workload: ServiceWorkload) async throws {
    let held = containers.filter { $0.isHeld && !$0.isFinished }
    guard !held.isEmpty else { return }
    for container in held { try await annotate(container, stop: .null) }
    _ = try await wait(for: workload, toBe: "restarted") { current in
      current.isStuck || current.isRunning || current.isFinished
        || !held.contains { ($0.pod, $0.restarts) == (current.pod, current.restarts) }
    }
  }

  private func annotate(_ container: Container, stop: JSONValue) async throws(APIFailure) {
    do {
      try await client.patch(
        path(of: container),
        merging: ["metadata": ["annotations": [ContainerControl.stopAnnotation: stop]]])
    } catch {
      guard error.status == 404 else { throw error }
    }
  }

  func wait(
    for workload: ServiceWorkload, toBe state: String, until holds: (Container) -> Bool
  ) async throws -> [Container] {
    let pods = try await client.wait(
      for: path("pods", of: [workload.address.name]), within: timeout
    ) { $0.map(Container.init).allSatisfy(holds) }
    guard let pods else {
      throw Finding(
        at: workload.name,
        "timed out waiting for the containers to be \(state); "
          + "check that their node is ready and runs this version of Keelson")
    }
    return pods.map(Container.init)
  }

  /// Waits for the container of `compose run` to finish.
  public func exitCode(of workload: ServiceWorkload) async throws -> Int {
    let container = try await wait(for: workload, toBe: "finished", until: \.isFinished).first
    guard let code = container?.exitCode else {
      throw Finding(at: workload.name, container?.statusText ?? "the container was deleted")
    }
    return code
  }

  // MARK: - Goals

  /// Waits for a goal. An error starts with `place`.
  func reach(_ goal: Goal, at place: String, named name: String? = nil) async throws {
    let deadline = Machine.now() + min(goal.healthTimeout ?? timeout, timeout)
    func isFinal(_ progress: Goal.Progress) -> Bool {
      if case .waiting = progress { false } else { true }
    }
    var progress = try await progress(
      of: goal, within: goal.failureLimit?.time ?? timeout, until: isFinal)
    while !isFinal(progress), Machine.now() < deadline, let limit = goal.failureLimit {
      progress =
        if let message = try await checkFailure(of: goal, atLeast: limit.count) {
          .failed(message)
        } else {
          try await self.progress(of: goal, within: .seconds(2), until: isFinal)
        }
    }
    switch progress {
    case .reached(let state): tell("\(name ?? place) \(state)")
    case .failed(let reason): throw Finding(at: place, "not \(goal.word): \(reason)")
    case .waiting(let state):
      throw Finding(
        at: place, "timed out waiting for the service to be \(goal.word); last status: \(state)")
    }
  }

  /// Returns the message of a health check that has failed so often. Only Events have that count.
  private func checkFailure(of goal: Goal, atLeast count: Int64) async throws -> String? {
    for pod in try await client.list(path("pods", of: [goal.service]))
    where pod.condition("Ready")["status"] != "True" && !pod.isBeingDeleted {
      let events = try await visible(
        "/api/v1/namespaces/\(pod.namespace)/events?fieldSelector=reason%3DUnhealthy,involvedObject.uid%3D\(pod.uid)"
      )
      if events.reduce(0, { $0 + ($1["count"]?.int64 ?? 1) }) >= count {
        return events.last?["message"]?.string
      }
    }
    return nil
  }

  /// Waits until the services are healthy or running, and fails as soon as one of them fails.
  public func awaitHealth(of workloads: [ServiceWorkload]) async throws {
    try await concurrently(workloads) { workload in
      let goal = Goal(.healthy, of: workload)
      // A container that fails at once is reported as running first.
      let early = try await progress(of: goal, within: .seconds(1)) {
        if case .failed = $0 { true } else { false }
      }
      if case .failed(let reason) = early {
        throw Finding(at: workload.name, "not \(goal.word): \(reason)")
      }
      try await reach(goal, at: workload.name)
    }
    // A service may have failed while another was still starting.
    let containers = try await client.list(path("pods", of: [])).map(Container.init)
    for goal in workloads.map({ Goal(.healthy, of: $0) }) {
      if case .failed(let reason) = goal.progress(containers) {
        throw Finding(at: goal.service, "not \(goal.word): \(reason)")
      }
    }
  }

  private func progress(
    of goal: Goal, within limit: Duration, until isFinal: (Goal.Progress) -> Bool
  ) async throws -> Goal.Progress {
    var progress = goal.progress([])
    _ = try await client.wait(for: path("pods", of: [goal.service]), within: min(limit, timeout)) {
      progress = goal.progress($0.map(Container.init))
      return isFinal(progress)
    }
    try Task.checkCancellation()
    return progress
  }
}

/// Runs a task for each item. The first error cancels the others.
func concurrently<Item: Sendable>(
  _ items: [Item], _ body: @escaping @Sendable (Item) async throws -> Void
) async throws {
  try await withThrowingTaskGroup(of: Void.self) { group in
    for item in items { group.addTask { try await body(item) } }
    while try await group.next() != nil {}
  }
}
