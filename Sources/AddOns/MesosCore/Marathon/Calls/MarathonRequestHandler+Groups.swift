import Base
import HTTP
import JSON

extension MarathonRequestHandler {
  func handleGroups(_ route: MarathonRoute) throws(MarathonError) -> MarathonResponse {
    let id = route.id
    switch (method, route.verb, route.argument) {
    case ("GET", nil, _):
      try snapshot.tree.requireGroup(id)
      return MarathonResponse(
        report.groupJSON(id, in: history) { report.appJSON($0, embedding: request.embedded) })
    case ("POST", nil, _): return try createGroup(in: id)
    case ("PUT", nil, _): return try updateGroup(at: id)
    case ("DELETE", nil, _):
      try snapshot.tree.requireGroup(id)
      var draft = history.makeAppTreeDraft(at: now)
      draft.removeAppOrGroup(id)
      return try deploy(draft)
    case ("GET", "versions", nil):
      try snapshot.tree.requireGroup(id)
      return MarathonResponse(
        .array(history.groupVersions()[id, default: []].map(JSONValue.marathonTimestamp)))
    case ("GET", "versions", let version?):
      return MarathonResponse(
        report.groupJSON(id, in: try history.groupHistory(id, at: version), describing: \.json))
    case ("PUT", "versions", let version?): return try rollBackGroup(id, to: version)
    default: throw notFoundError
    }
  }

  private func createGroup(in base: PathID) throws(MarathonError) -> MarathonResponse {
    let body = try request.parseObjectBody()
    let id = try groupID(of: body, at: base)
    guard snapshot.tree.groups[id] == nil || snapshot.tree.apps(within: id).isEmpty else {
      throw MarathonError(
        .conflict, "Group \(id) is already created. Use PUT to change this group.")
    }
    var draft = history.makeAppTreeDraft(at: now)
    try draft.putGroup(id, MarathonField(body))
    return try deploy(draft, creating: "/v2/groups\(id)")
  }

  private func updateGroup(at base: PathID) throws(MarathonError) -> MarathonResponse {
    let body = MarathonField(try request.parseObjectBody())
    let id = try groupID(of: body.value, at: base)
    if let version = body.value.rollbackVersion { return try rollBackGroup(id, to: version) }
    var draft = history.makeAppTreeDraft(at: now)
    if let factor = body["scaleBy"].double(upTo: MarathonLimits.instancesMax) {
      body.allowIgnoredMembers("id")
      try body.throwIfInvalid()
      try snapshot.tree.requireGroup(id)
      for app in snapshot.tree.apps(within: id) {
        try draft.scale(app.id, to: Int((Double(app.definition.instances) * factor).rounded(.up)))
      }
    } else {
      try draft.putGroup(id, body)
    }
    return try deploy(draft)
  }

  private func rollBackGroup(_ id: PathID, to version: String) throws(MarathonError)
    -> MarathonResponse
  {
    var draft = history.makeAppTreeDraft(at: now)
    try draft.restore(from: history.groupHistory(id, at: version).tree, where: id.contains)
    return try deploy(draft)
  }

  /// Returns the ID of the group that a request refers to. The ID in the body may repeat the one in
  /// the path, or name a group below it.
  private func groupID(of body: JSONValue, at base: PathID) throws(MarathonError) -> PathID {
    guard let id = body["id"] else { return base }
    if let text = id.string, [PathID(text), PathID(text, in: base.parent)].contains(base) {
      return base
    }
    return try AppTreeDraft.id(of: MarathonField(body), within: base)
  }
}
