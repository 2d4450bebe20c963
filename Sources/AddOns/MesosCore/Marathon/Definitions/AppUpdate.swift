import JSON
import KubeClientCore

/// The fields of an app in a request, converted to the format of Marathon 1.5 and later.
struct AppUpdate {
  private var fields: JSONValue

  /// The status fields that responses include. They are ignored, because clients send responses
  /// back as updates.
  private static let reported = [
    "version", "versionInfo", "deployments", "tasks", "tasksStaged", "tasksRunning", "tasksHealthy",
    "tasksUnhealthy", "taskStats", "lastTaskFailure", "readinessCheckResults",
  ]

  init(_ body: JSONValue) {
    fields = Self.reported.reduce(body) { $0.replacing([$1: .null]) }
    migrateListField("ports", to: "portDefinitions") { ["port": $0] }
    migrateListField("uris", to: "fetch") { ["uri": $0] }
    guard var container = fields["container"], let docker = container["docker"],
      let mappings = docker["portMappings"]
    else { return }
    if container.at("portMappings").elements.isEmpty {
      container = container.replacing(["portMappings": mappings])
    }
    container = container.replacing(["docker": docker.replacing(["portMappings": .null])])
    fields = fields.replacing(["container": container])
  }

  /// Returns the complete definition. Each field of the update replaces the entire field of `old`.
  func applied(to old: AppDefinition?) -> JSONValue {
    // An app without network settings gets one port.
    let hasMappings = fields["container"]?.at("portMappings").elements.isEmpty == false
    var base =
      old?.json ?? (hasMappings ? [:] : ["portDefinitions": [["port": 0, "name": "default"]]])
    if fields["cmd"]?.string?.isEmpty == false || !fields.at("args").elements.isEmpty {
      base = base.replacing(["cmd": .null, "args": .null])
    }
    return base.replacing(fields)
  }

  private mutating func migrateListField(
    _ old: String, to new: String, _ convert: (JSONValue) -> JSONValue
  ) {
    guard let elements = fields[old]?.array else { return }
    if fields.at(new).elements.isEmpty {
      fields = fields.replacing([new: .array(elements.map(convert))])
    }
    fields = fields.replacing([old: .null])
  }
}
