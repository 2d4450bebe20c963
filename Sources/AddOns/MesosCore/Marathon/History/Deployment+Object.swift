import Base
import JSON
import KubeClientCore

/// Stores a Marathon deployment as a single MarathonDeployment object, so that each change is
/// atomic.
extension Deployment {
  var objectReference: APIObjectReference { WatchedCollection.history.objectReference(of: id) }

  /// The write that creates the object. It fails if another deployment has already used the same
  /// sequence number.
  var createWrite: APIWrite {
    let apps = apps.sorted { $0.key < $1.key }.map { id, app -> JSONValue in
      [
        "id": .optionalString(id), "definition": app?.definition.json ?? .null,
        "taskVersion": .marathonTimestamp(app?.taskVersion),
      ]
    }
    let groups = groups.sorted { $0.key < $1.key }.map { id, group -> JSONValue in
      [
        "id": .optionalString(id),
        "dependencies": group.map { .stringArray($0.dependencies) } ?? .null,
      ]
    }
    let spec: JSONValue = [
      "version": .marathonTimestamp(version), "apps": .array(apps), "groups": .array(groups),
      "steps": .array(stepsJSON), "cancels": .stringArray(cancels), "kills": .stringArray(kills),
      "user": .string(caller.user), "address": .string(caller.address),
      "method": .string(caller.method), "path": .string(caller.path),
    ]
    return .create(objectReference, ["spec": spec.canonical])
  }

  var status: JSONValue { ["phase": .string(phase.rawValue), "stepsDone": .integer(stepsDone)] }

  /// Throws unless the object has the format that `createWrite` writes.
  init(object: JSONValue) throws(MarathonError) {
    func require<Value>(_ value: Value?, _ path: String) throws(MarathonError) -> Value {
      guard let value else { throw .invalid(path, "is missing or invalid") }
      return value
    }
    func pathID(_ value: JSONValue?) throws(MarathonError) -> PathID {
      try require(value?.string.flatMap { PathID($0) }, "an app or group ID in /spec")
    }
    let spec = object["spec"] ?? [:]
    self.init(
      number: Int(try require(UInt32(object.name.splitOnce(at: "-").after), "/metadata/name")),
      version: try require(spec["version"]?.time, "/spec/version"))
    for entry in spec.at("apps").elements {
      let id = try pathID(entry["id"])
      let app = try entry["definition"].map { fields throws(MarathonError) in
        App(
          definition: try AppDefinition(id, fields), version: version,
          taskVersion: entry["taskVersion"]?.time ?? version)
      }
      apps[id] = .some(app)
    }
    for entry in spec.at("groups").elements {
      let group = entry["dependencies"]?.array.map {
        AppGroup(dependencies: $0.compactMap(\.string))
      }
      groups[try pathID(entry["id"])] = .some(group)
    }
    steps = try spec.at("steps").elements.map { step throws(MarathonError) in
      try step.at("actions").elements.map { action throws(MarathonError) in
        let kind = action["action"]?.string.flatMap(Action.Kind.init)
        return Action(kind: try require(kind, "/spec/steps"), app: try pathID(action["app"]))
      }
    }
    cancels = spec.at("cancels").elements.compactMap(\.string)
    kills = spec.at("kills").elements.compactMap(\.string)
    caller = DeploymentRequester(
      user: spec["user"]?.string ?? "", address: spec["address"]?.string ?? "",
      method: spec["method"]?.string ?? "", path: spec["path"]?.string ?? "")
    phase = object["status"]?["phase"]?.string.flatMap(Phase.init) ?? .running
    stepsDone = min(max(Int(object["status"]?["stepsDone"]?.int64 ?? 0), 0), steps.count)
  }
}
