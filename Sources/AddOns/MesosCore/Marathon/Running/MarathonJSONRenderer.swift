import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore

/// Describes apps, groups and tasks in Marathon's JSON.
struct MarathonJSONRenderer {
  let snapshot: MarathonSnapshot
  let now: WallTime

  /// Describes an app with the parts that the parameter `embed` names, such as `tasks`.
  func appJSON(_ app: App, embedding parts: Set<String>) -> JSONValue {
    let tasks = scheduledTasks(of: app.id)
    let counts = taskCounts(of: tasks)
    let deployments = snapshot.history.running.filter { $0.apps[app.id] != nil }
    let showsFailure = !parts.isDisjoint(with: ["lastTaskFailure", "failures"])
    return app.json.replacing([
      "tasksStaged": counts["staged"] ?? 0, "tasksRunning": counts["running"] ?? 0,
      "tasksHealthy": counts["healthy"] ?? 0, "tasksUnhealthy": counts["unhealthy"] ?? 0,
      "deployments": .array(deployments.map { ["id": .string($0.id)] }),
      "tasks": parts.isDisjoint(with: ["tasks", "failures"]) ? .null : .array(tasks.map(taskJSON)),
      "lastTaskFailure": showsFailure ? lastFailure(among: tasks) : .null,
      "taskStats": parts.contains("taskStats") ? statistics(of: app, tasks) : .null,
      "readinessCheckResults": parts.contains("readiness")
        ? readinessCheckResults(of: app, tasks) : .null,
    ])
  }

  /// Describes a group and its contents at the latest version of `history`.
  func groupJSON(_ id: PathID, in history: DeploymentHistory, describing app: (App) -> JSONValue)
    -> JSONValue
  {
    let (tree, versions) = (history.tree, history.groupVersions())
    let apps = Dictionary(grouping: tree.apps(within: id), by: \.id.parent).mapValues {
      $0.map(app)
    }
    let children = Dictionary(
      grouping: tree.groups.keys.filter { $0 != .root }.sorted(), by: \.parent)
    func describeGroup(_ id: PathID) -> JSONValue {
      [
        "id": .optionalString(id), "version": .marathonTimestamp(versions[id]?.first), "pods": [],
        "dependencies": .stringArray(tree.groups[id]?.dependencies ?? []),
        "apps": .array(apps[id] ?? []),
        "groups": .array(children[id, default: []].map(describeGroup)),
      ]
    }
    return describeGroup(id)
  }

  // MARK: - Tasks

  /// Returns an app's scheduled tasks. In Marathon, a pod without a node is part of the queue, not
  /// a task.
  func scheduledTasks(of id: PathID) -> [AppTask] {
    snapshot.tasks[id, default: []].filter { $0.node != nil }
  }

  func taskJSON(_ task: AppTask) -> JSONValue {
    let servicePorts = snapshot.tree.apps[task.app]?.definition.task.ports.map(\.service) ?? []
    let result = isHealthy(task).map { isAlive -> JSONValue in
      [
        "alive": .bool(isAlive), "instanceId": .string(task.id),
        isAlive ? "firstSuccess" : "lastFailure": .marathonTimestamp(task.readinessChangedAt),
      ]
    }
    return identityFields(of: task).replacing(addressFields(of: task)).replacing([
      "taskId": .null, "id": .string(task.id), "state": .string(task.state.rawValue),
      "stagedAt": .marathonTimestamp(task.stagedAt),
      "startedAt": .marathonTimestamp(task.startedAt),
      "servicePorts": .array(
        task.ports.indices.map { .integer(servicePorts.dropFirst($0).first ?? 0) }),
      "healthCheckResults": result.map { [$0] } ?? [],
    ])
  }

  func identityFields(of task: AppTask) -> JSONValue {
    [
      "appId": .optionalString(task.app), "taskId": .string(task.id),
      "version": .marathonTimestamp(task.version),
      "slaveId": .optionalString(task.node), "host": .optionalString(task.host ?? task.node),
    ]
  }

  func addressFields(of task: AppTask) -> JSONValue {
    let addresses = task.host.map { host -> JSONValue in
      [["ipAddress": .string(host), "protocol": host.contains(":") ? "IPv6" : "IPv4"]]
    }
    return ["ports": .array(task.ports.map(JSONValue.integer)), "ipAddresses": addresses ?? []]
  }

  func isHealthy(_ task: AppTask) -> Bool? {
    task.isHealthy(by: snapshot.tree.apps[task.app]?.definition.task.checks, now: now)
  }

  private func taskCounts(of tasks: [AppTask]) -> JSONValue {
    let (states, health) = (tasks.map(\.state), tasks.compactMap(isHealthy))
    return [
      "staged": .integer(states.count { $0 == .staging }),
      "running": .integer(states.count { $0 == .running }),
      "healthy": .integer(health.count { $0 }), "unhealthy": .integer(health.count { !$0 }),
    ]
  }

  private func lastFailure(among tasks: [AppTask]) -> JSONValue {
    let failures = tasks.filter { $0.state != .killing }.compactMap { task in
      task.failure.map { (task, $0) }
    }
    guard let (task, failure) = failures.max(by: { $0.1.time < $1.1.time }) else { return .null }
    return identityFields(of: task).replacing([
      "state": "TASK_FAILED", "message": .string(failure.message),
      "timestamp": .marathonTimestamp(failure.time),
    ])
  }

  private func readinessCheckResults(of app: App, _ tasks: [AppTask]) -> JSONValue {
    guard let check = app.definition.json.at("readinessChecks").elements.first else { return [] }
    let name = check["name"] ?? "readinessCheck"
    return .array(
      tasks.map { ["name": name, "taskId": .string($0.id), "ready": .bool($0.isReady)] })
  }

  private func statistics(of app: App, _ tasks: [AppTask]) -> JSONValue {
    // Round down to seconds, which is the resolution of a pod's timestamps.
    let scaled = WallTime(milliseconds: app.version.milliseconds / 1000 * 1000)
    return [
      "totalSummary": statistics(of: tasks),
      "withLatestConfig": statistics(of: tasks.filter { $0.version == app.taskVersion }),
      "withOutdatedConfig": statistics(of: tasks.filter { $0.version != app.taskVersion }),
      "startedAfterLastScaling": statistics(of: tasks.filter { $0.stagedAt ?? now >= scaled }),
    ]
  }

  private func statistics(of tasks: [AppTask]) -> JSONValue {
    guard !tasks.isEmpty else { return .null }
    let ages = tasks.map { Double(now.milliseconds - ($0.startedAt ?? now).milliseconds) / 1000 }
      .sorted()
    let lifeTime: JSONValue = [
      "averageSeconds": .double(ages.reduce(0, +) / Double(ages.count)),
      "medianSeconds": .double(ages[ages.count / 2]),
    ]
    return ["stats": ["counts": taskCounts(of: tasks), "lifeTime": lifeTime]]
  }

  // MARK: - Launch queue

  /// The apps that lack tasks, each with the reasons why its tasks are blocked.
  var queue: [JSONValue] {
    snapshot.tree.apps(within: .root).map(launchQueueEntry).filter { !$0.isNull }
  }

  private func launchQueueEntry(_ app: App) -> JSONValue {
    let tasks = snapshot.tasks[app.id, default: []].filter { $0.version == app.taskVersion }
    let missing = app.definition.instances - tasks.count { $0.state == .running }
    guard missing > 0 else { return .null }
    let workload = snapshot.cache.object(of: .workloads, named: app.id.objectName)
    let failure = workload?.condition("ReplicaFailure")["message"]?.string
    let reasons = Set((tasks.map(\.waitingReason) + [failure]).compactMap(\.self))
    let delay: JSONValue = [
      "timeLeftSeconds": .integer(tasks.map { $0.remainingBackoffSeconds(after: now) }.max() ?? 0),
      "overdue": .bool(!tasks.contains(where: \.isDelayed)),
    ]
    let rejections = reasons.sorted().map { reason -> JSONValue in ["reason": .string(reason)] }
    return [
      "app": app.json, "count": .integer(missing), "since": .marathonTimestamp(app.version),
      "delay": delay, "processedOffersSummary": ["rejectSummaryLastOffers": .array(rejections)],
    ]
  }
}
