import Base
import HTTP
import JSON
import KubeClientCore

extension MarathonRequestHandler {
  func listTasks(within id: PathID) -> MarathonResponse {
    let states = ["status", "status[]"].flatMap(request.query.values).map {
      "TASK_" + $0.uppercased()
    }
    let tasks = snapshot.tasks.keys.filter(id.contains).sorted().flatMap(report.scheduledTasks)
      .filter { states.isEmpty || states.contains($0.state.rawValue) }
    return MarathonResponse(["tasks": .array(tasks.map(report.taskJSON))])
  }

  func killTasks(of app: PathID) throws(MarathonError) -> MarathonResponse {
    let host = request.query["host"] ?? "*"
    return try kill(
      report.scheduledTasks(of: app).filter { ["*", $0.host, $0.node].contains(host) })
  }

  func killTask(_ id: String, of app: PathID) throws(MarathonError) -> MarathonResponse {
    guard let task = snapshot.tasks[app]?.first(where: { $0.id == id }) else {
      throw .notFound("Task", id)
    }
    var response = try kill([task])
    if request.booleanParameter("scale") != true { response.json = ["task": report.taskJSON(task)] }
    return response
  }

  func killListedTasks() throws(MarathonError) -> MarathonResponse {
    let body = MarathonField(try request.parseObjectBody())
    let ids = Set(body["ids"].required.texts)
    try body.throwIfInvalid()
    return try kill(snapshot.allTasks.filter { ids.contains($0.id) })
  }

  /// Deletes the app's pods that are in backoff. The node agent tracks backoff for each pod, so a
  /// new pod starts without delay.
  func resetLaunchDelay(of app: PathID) throws(MarathonError) -> MarathonResponse {
    _ = try snapshot.tree.app(app)
    let delayed = snapshot.tasks[app, default: []].filter(\.isDelayed)
    return MarathonResponse(
      .null, status: .noContent, writes: delayed.map { .delete($0.objectReference) })
  }

  private func kill(_ tasks: [AppTask]) throws(MarathonError) -> MarathonResponse {
    let wipes = request.booleanParameter("wipe") == true
    if request.booleanParameter("scale") == true {
      guard !wipes else {
        throw MarathonError(.badRequest, "scale and wipe cannot be used together")
      }
      return try scaleDown(by: tasks.filter { $0.state != .killing })
    }
    // Delete the claims first, or the next task could mount them before they are deleted.
    let claims = tasks.flatMap { snapshot.workloads[$0.app]?.objects ?? [] }.filter {
      wipes && $0.collection == .claims
    }
    let toDelete = claims.map(\.objectReference) + tasks.map(\.objectReference)
    return MarathonResponse(
      ["tasks": .array(tasks.map(report.taskJSON))], writes: toDelete.map(APIWrite.delete))
  }

  private func scaleDown(by tasks: [AppTask]) throws(MarathonError) -> MarathonResponse {
    var draft = history.makeAppTreeDraft(at: now)
    for (id, own) in Dictionary(grouping: tasks, by: \.app).sorted(by: { $0.key < $1.key }) {
      try draft.scale(id, to: max(snapshot.tree.app(id).definition.instances - own.count, 0))
    }
    var response = try deploy(draft, killing: tasks)
    let lowDeletionCost: JSONValue = [
      "metadata": ["annotations": ["controller.kubernetes.io/pod-deletion-cost": "-1"]]
    ]
    response.writes.insert(
      contentsOf: tasks.map { .patch($0.objectReference, lowDeletionCost) }, at: 0)
    return response
  }
}
