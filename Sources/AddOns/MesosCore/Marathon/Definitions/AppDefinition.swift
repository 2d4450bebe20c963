import JSON
import KubeClientCore

/// A user's definition of an app, validated and with Marathon's defaults.
struct AppDefinition: Equatable {
  let id: PathID
  /// The JSON that is stored and returned. All other properties are derived from it.
  let json: JSONValue
  let instances: Int
  /// The IDs of the dependencies, which may be relative.
  let dependencies: [String]
  let task: TaskTemplate
  private let minimumHealthCapacity: Double
  private let maximumOverCapacity: Double

  private static let defaults: JSONValue = [
    "instances": 1, "cpus": 1, "mem": 128, "disk": 0, "gpus": 0, "env": [:], "labels": [:],
    "constraints": [], "dependencies": [], "healthChecks": [], "requirePorts": false,
  ]

  /// Reads canonical JSON in the current format. `path` is its location in the request, for errors.
  init(_ id: PathID, _ fields: JSONValue, at path: String = "") throws(MarathonError) {
    self.id = id
    json = Self.defaults.replacing(fields).replacing(["id": .optionalString(id)]).canonical
    let app = MarathonField(json, at: path)
    instances = app["instances"].integer(0...MarathonLimits.instancesMax) ?? 0
    dependencies = app["dependencies"].dependencies(of: id)
    task = TaskTemplate(app)
    minimumHealthCapacity = app["upgradeStrategy"]["minimumHealthCapacity"].double(upTo: 1) ?? 1
    maximumOverCapacity = app["upgradeStrategy"]["maximumOverCapacity"].double(upTo: 1) ?? 1
    if hasClaims, instances > 1 {
      app["instances"].reject(
        "must be 0 or 1 with a persistent volume; use a StatefulSet for more instances")
    }
    app.allowIgnoredMembers(
      "id", "backoffSeconds", "backoffFactor", "maxLaunchDelaySeconds", "residency")
    app["killSelection"].readChoice("YOUNGEST_FIRST")
    for role in app["acceptedResourceRoles"].elements + [app["role"]] {
      role.readChoice("*", "slave_public")
    }
    if app["executor"].text != "//cmd" {
      app["executor"].rejectUnlessEmpty("use cmd to start the program")
    }
    app["storeUrls"].rejectUnlessEmpty("use fetch")
    try app.throwIfInvalid()
  }

  /// The Deployment strategy that corresponds to `upgradeStrategy`, with the same rounding as in
  /// Marathon.
  var strategy: JSONValue {
    // An app with persistent volumes is recreated, because two tasks must never use the same data
    // at the same time.
    guard !hasClaims else { return ["type": "Recreate"] }
    let unavailable = instances - Int((Double(instances) * minimumHealthCapacity).rounded(.up))
    let surge = max(Int(Double(instances) * maximumOverCapacity), unavailable == 0 ? 1 : 0)
    return [
      "type": "RollingUpdate",
      "rollingUpdate": ["maxUnavailable": .integer(unavailable), "maxSurge": .integer(surge)],
    ]
  }

  private var hasClaims: Bool { task.volumes.contains { $0.claimMebibytes != nil } }
}

extension MarathonField {
  /// Reads an array of ids, each of which may be relative to `base`.
  func dependencies(of base: PathID) -> [String] {
    if elements.count > MarathonLimits.dependenciesMax {
      reject("must have at most \(MarathonLimits.dependenciesMax) IDs; depend on a group instead")
    }
    for element in elements where PathID(element.required.text ?? "", in: base) == nil {
      element.reject(PathID.rule)
    }
    return texts
  }
}
