/// A service that must start before the service that declares the dependency.
public struct ServiceDependency: Sendable {
  public let service: String
  let field: ComposeField
  public var condition = Condition.started
  /// If false, the other service may be absent or fail.
  public var isRequired = true
  /// An additional name for the other service, from `links`.
  var alias: String?
  /// Whether a command that restarts or replaces the other service restarts this one too.
  var restarts = false

  public enum Condition: String, Sendable {
    case started = "service_started"
    case healthy = "service_healthy"
    case completed = "service_completed_successfully"
  }

  /// Reads a service's `depends_on`, `links` and `volumes_from`.
  static func parseAll(of service: ComposeField) throws(ComposeFinding) -> [ServiceDependency] {
    var all: [ServiceDependency] = []
    for entry in service["depends_on"]?.members ?? [] {
      var dependency = ServiceDependency(service: entry.name, field: entry)
      if let written = entry["condition"] {
        guard let condition = Condition(rawValue: try written.text()) else {
          throw written.unexpectedValueError(
            "service_started, service_healthy or service_completed_successfully")
        }
        dependency.condition = condition
      }
      dependency.isRequired = try entry["required"]?.boolean() ?? true
      dependency.restarts = try entry["restart"]?.boolean() ?? false
      all.append(dependency)
    }
    for entry in try service["links"]?.list() ?? [] {
      let (name, alias) = try entry.text().splitOnce(at: ":")
      all.append(ServiceDependency(service: name, field: entry, alias: alias))
    }
    for entry in try service["volumes_from"]?.list() ?? [] {
      let text = try entry.text()
      guard !text.hasPrefix("container:") else {
        throw entry.unsupportedError("a `container:` reference; specify a service in this project")
      }
      let name = text.trimmingPrefix("service:").splitOnce(at: ":").head
      all.append(ServiceDependency(service: name, field: entry))
    }
    return all
  }
}
