import Base
import HTTP
import JSON

extension MarathonRequestHandler {
  func handleApps(_ route: MarathonRoute) throws(MarathonError) -> MarathonResponse {
    let id = route.id
    switch (method, route.verb, route.argument) {
    case ("GET", nil, _) where id == .root, ("GET", "*", nil): return try listApps(within: id)
    case ("POST", nil, _) where id == .root: return try createApp()
    case ("PUT", nil, _), ("PATCH", nil, _): return try id == .root ? updateApps() : updateApp(id)
    case ("GET", "tasks", nil) where snapshot.tree.groups[id] != nil: return listTasks(within: id)
    default: return try handle(route, on: snapshot.tree.app(id))
    }
  }

  private func handle(_ route: MarathonRoute, on app: App) throws(MarathonError) -> MarathonResponse
  {
    switch (method, route.verb, route.argument) {
    case ("GET", nil, _):
      return MarathonResponse([
        "app": report.appJSON(app, embedding: request.embedded.union(["failures"]))
      ])
    case ("DELETE", nil, _):
      var draft = history.makeAppTreeDraft(at: now)
      draft.removeAppOrGroup(app.id)
      return try deploy(draft)
    case ("POST", "restart", nil):
      var draft = history.makeAppTreeDraft(at: now)
      try draft.restart(app.id)
      return try deploy(draft)
    case ("GET", "versions", nil):
      return MarathonResponse([
        "versions": .array(history.versions(ofApp: app.id).map { .marathonTimestamp($0.version) })
      ])
    case ("GET", "versions", let version?):
      return MarathonResponse(try history.app(app.id, at: version).json)
    case ("GET", "tasks", nil): return listTasks(within: app.id)
    case ("DELETE", "tasks", nil): return try killTasks(of: app.id)
    case ("DELETE", "tasks", let task?): return try killTask(task, of: app.id)
    default: throw notFoundError
    }
  }

  private func listApps(within group: PathID) throws(MarathonError) -> MarathonResponse {
    let selector = try MarathonLabelSelector(request.query["label"] ?? "")
    func matchesQueryParameter(_ name: String, _ app: App) -> Bool {
      guard let part = request.query[name]?.lowercased(), !part.isEmpty else { return true }
      return app.definition.json[name]?.string?.lowercased().contains(part) == true
    }
    let apps = snapshot.tree.apps(within: group).filter {
      matchesQueryParameter("id", $0) && matchesQueryParameter("cmd", $0)
        && selector.matches($0.definition.json["labels"] ?? [:])
    }
    return MarathonResponse([
      "apps": .array(apps.map { report.appJSON($0, embedding: request.embedded) })
    ])
  }

  private func createApp() throws(MarathonError) -> MarathonResponse {
    let body = try request.parseObjectBody()
    let id = try AppTreeDraft.id(of: MarathonField(body), within: .root)
    guard snapshot.tree.apps[id] == nil else {
      throw MarathonError(.conflict, "An app with id [\(id)] already exists.")
    }
    var draft = history.makeAppTreeDraft(at: now)
    try draft.putApp(id, body, isPartial: false)
    var response = try deploy(draft, creating: "/v2/apps\(id)")
    response.json = report.appJSON(try draft.tree.app(id), embedding: ["tasks"])
      .replacing(["deployments": [["id": response.json["deploymentId"] ?? .null]]])
    return response
  }

  private func updateApp(_ id: PathID) throws(MarathonError) -> MarathonResponse {
    var draft = history.makeAppTreeDraft(at: now)
    try updateApp(id, by: MarathonField(request.parseObjectBody()), in: &draft)
    return try deploy(draft, creating: snapshot.tree.apps[id] == nil ? "/v2/apps\(id)" : nil)
  }

  private func updateApps() throws(MarathonError) -> MarathonResponse {
    let list = MarathonField(try request.parseBody())
    var draft = history.makeAppTreeDraft(at: now)
    for (id, app) in try AppTreeDraft.parseMembers(list, of: .root) {
      try updateApp(id, by: app, in: &draft)
    }
    try list.throwIfInvalid()
    return try deploy(draft)
  }

  private func updateApp(_ id: PathID, by body: MarathonField, in draft: inout AppTreeDraft)
    throws(MarathonError)
  {
    if let version = body.value.rollbackVersion {
      return try draft.insert(history.app(id, at: version))
    }
    if method == "PATCH" { _ = try snapshot.tree.app(id) }
    let isPartial = method == "PATCH" || request.booleanParameter("partialUpdate") != false
    try draft.putApp(id, body.value, isPartial: isPartial, at: body.path)
  }
}

extension JSONValue {
  /// The version to roll back to, if this update contains only a version and optionally an ID;
  /// otherwise nil.
  var rollbackVersion: String? {
    replacing(["id": .null]).object?.count == 1 ? self["version"]?.string : nil
  }
}
