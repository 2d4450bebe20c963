import JSON

/// The fields of an app in a request, brought into the form that Marathon has had since 1.5.
struct AppUpdate {
  private var fields: JSONValue

  /// Answers have these beside the definition, and people send answers back.
  private static let reported = [
    "version", "versionInfo", "deployments", "tasks", "tasksStaged", "tasksRunning", "tasksHealthy",
    "tasksUnhealthy", "taskStats", "lastTaskFailure", "readinessCheckResults",
  ]

  init(_ body: JSONValue) {
    fields = Self.reported.reduce(body) { $0.replacing([$1: .null]) }
    rename("ports", to: "portDefinitions") { ["port": $0] }
    rename("uris", to: "fetch") { ["uri": $0] }
    guard var container = fields["container"], let docker = container["docker"],
      let mappings = docker["portMappings"]
    else { return }
    if container.list("portMappings").isEmpty {
      container = container.replacing(["portMappings": mappings])
    }
    container = container.replacing(["docker": docker.replacing(["portMappings": .null])])
    fields = fields.replacing(["container": container])
  }

  /// Returns the whole definition. Each field of the update replaces that of `old` as a whole.
  func applied(to old: AppDefinition?) -> JSONValue {
    // An app that says nothing of its network gets one port.
    let hasMappings = fields["container"]?.list("portMappings").isEmpty == false
    var base =
      old?.json ?? (hasMappings ? [:] : ["portDefinitions": [["port": 0, "name": "default"]]])
    if fields["cmd"]?.string?.isEmpty == false || !fields.list("args").isEmpty {
      base = base.replacing(["cmd": .null, "args": .null])
    }
    return base.replacing(fields)
  }

  private mutating func rename(_ old: String, to new: String, _ convert: (JSONValue) -> JSONValue) {
    guard let elements = fields[old]?.array else { return }
    if fields.list(new).isEmpty { fields = fields.replacing([new: .array(elements.map(convert))]) }
    fields = fields.replacing([old: .null])
  }
}
