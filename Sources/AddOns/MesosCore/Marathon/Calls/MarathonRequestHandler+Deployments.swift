import Base
import HTTP
import JSON
import KubeClientCore

extension MarathonRequestHandler {
  /// Creates a Marathon deployment from the edited app tree in `draft`. If `location` is set, the
  /// response is 201 Created.
  func deploy(
    _ draft: AppTreeDraft, creating location: String? = nil, killing tasks: [AppTask] = [],
    undoing undone: Deployment? = nil
  ) throws(MarathonError) -> MarathonResponse {
    var deployment = try Deployment(number: history.nextNumber, of: draft)
    let dryRuns = try objectsToWrite(of: deployment).map(\.write)
    if request.booleanParameter("dryRun") == true {
      var response = MarathonResponse(["steps": .array(deployment.stepsJSON)])
      response.dryRuns = dryRuns
      return response
    }
    deployment.caller = request.caller
    deployment.kills = tasks.map(\.pod.name)
    deployment.cancels =
      if let undone { [undone.id] } else { try overriddenDeploymentIDs(by: deployment) }
    let creation = deployment.createWrite
    guard creation.body.text().utf8.count <= MarathonLimits.deploymentBytesMax else {
      throw MarathonError(
        .contentTooLarge,
        "a request can change at most 1 MiB of app definitions; split it into several requests")
    }
    var response = MarathonResponse(
      ["deploymentId": .string(deployment.id), "version": .marathonTimestamp(deployment.version)],
      status: location == nil ? .ok : .created, writes: [creation])
    response.dryRuns = dryRuns
    response.fields.append("marathon-deployment-id", Bytes(deployment.id))
    if let location { response.fields.append("location", Bytes(location)) }
    return response
  }

  /// Rolls back a running deployment by creating a new one. With `force`, the deployment is only
  /// cancelled, and its change remains.
  func cancelDeployment(_ id: String) throws(MarathonError) -> MarathonResponse {
    guard var deployment = history.running.first(where: { $0.id == id }) else {
      throw .notFound("Deployment", id)
    }
    if request.booleanParameter("force") == true {
      deployment.phase = .cancelled
      return MarathonResponse(
        .null, status: StatusCode(rawValue: 202), writes: snapshot.statusWrites(deployment))
    }
    var draft = history.makeAppTreeDraft(at: now)
    let changed = deployment.changedIDs
    try draft.restore(from: history.historyUpToDeployment(deployment.number - 1).tree) {
      changed.contains($0)
    }
    return try deploy(draft, undoing: deployment)
  }

  /// Returns the IDs of the running deployments that affect any of the same apps. Throws if there
  /// are any, unless the call is forced.
  private func overriddenDeploymentIDs(by deployment: Deployment) throws(MarathonError) -> [String]
  {
    let ids = history.running.filter { $0.apps.keys.contains { deployment.apps[$0] != nil } }
      .map(\.id)
    guard ids.isEmpty || request.booleanParameter("force") == true else {
      throw MarathonError(
        .conflict, "App is locked by one or more deployments. Wait, or add ?force=true.",
        extraFields: ["deployments": .array(ids.map { ["id": .string($0)] })])
    }
    return ids
  }

  /// Returns the objects that the deployment will write. Throws if an app ID is reserved or
  /// conflicts with another object.
  private func objectsToWrite(of deployment: Deployment) throws(MarathonError) -> [AppWorkload
    .DesiredObject]
  {
    var owners = Dictionary(
      snapshot.tree.apps.keys.map { ($0.objectName, $0) }, uniquingKeysWith: min)
    var objects: [AppWorkload.DesiredObject] = []
    for app in deployment.apps.sorted(by: { $0.key < $1.key }).compactMap(\.value) {
      let segments = app.id.segments.map(String.init)
      if let verb = try MarathonRoute(segments, verbs: MarathonRoute.appVerbs).verb {
        throw .invalid("/id", "must not end with \(verb), which is reserved by the API")
      }
      if let other = owners.updateValue(app.id, forKey: app.id.objectName), other != app.id {
        throw .invalid(
          "/id",
          "must be unique: \(app.id) and \(other) both have the Kubernetes name \(other.objectName)"
        )
      }
      for object in AppWorkload(app, defaultImage: snapshot.defaultImage).objects {
        if let stored = snapshot.storedObject(object), stored.appID != app.id {
          throw MarathonError(
            .conflict,
            "\(object.objectReference) already exists and does not belong to app \(app.id)")
        }
        objects.append(object)
      }
    }
    return objects
  }
}
