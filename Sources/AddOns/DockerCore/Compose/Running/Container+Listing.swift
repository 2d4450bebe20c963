public import Base
public import JSON
import KubeClientCore

extension Container {
  /// A port of the container that is reachable on the host.
  public struct PublishedPort: Sendable, CustomStringConvertible {
    public let address: String
    public let published: Int64
    public let target: Int64
    public let transport: String

    public var description: String { "\(address):\(published)->\(target)/\(transport)" }
  }

  /// Returns the published ports. The project's Services have the node ports.
  public func ports(_ services: [JSONValue]) -> [PublishedPort] {
    func port(_ json: JSONValue, at address: String, outer: String, inner: String) -> PublishedPort?
    {
      guard !isFinished, let published = json[outer]?.int64, let target = json[inner]?.int64 else {
        return nil
      }
      return PublishedPort(
        address: address, published: published, target: target,
        transport: json["protocol"]?.string?.lowercased() ?? "tcp")
    }
    let fixed = spec.at("ports").elements.compactMap {
      port($0, at: $0["hostIP"]?.string ?? "0.0.0.0", outer: "hostPort", inner: "containerPort")
    }
    let chosen = services.filter { $0.label(ComposeMetadata.service) == service }.flatMap {
      $0.at("spec", "ports").elements
    }
    .compactMap { port($0, at: hostAddress, outer: "nodePort", inner: "port") }
    return fixed + chosen
  }

  /// The state in Docker's terms.
  public var stateName: String {
    switch state {
    case .waiting, .stuck: "created"
    case .running: "running"
    case .exited: isFinished || isSuspended ? "exited" : "restarting"
    }
  }

  private func health(in workload: ServiceWorkload, at now: WallTime) -> String {
    guard isRunning, spec["readinessProbe"] != nil else { return "" }
    if state == .running(isReady: true) { return "healthy" }
    let age = Duration.milliseconds(now.milliseconds - (startTime ?? now).milliseconds)
    return age < Goal(.healthy, of: workload).failureLimit?.time ?? .zero ? "starting" : "unhealthy"
  }

  private var image: String { spec["image"]?.string?.cut(at: "@").head ?? "" }

  public static let listColumns: Listing.Columns = [
    "Name": "NAME", "Service": "SERVICE", "Image": "IMAGE", "Status": "STATUS",
    "Restarts": "RESTARTS", "Ports": "PORTS",
  ]

  /// Returns the fields of `compose ps`, with the names that Docker Compose uses.
  public func listFields(of workload: ServiceWorkload, services: [JSONValue], at now: WallTime)
    -> JSONValue
  {
    let ports = ports(services)
    let publishers: [JSONValue] = ports.map {
      [
        "URL": .string($0.address), "TargetPort": .integer($0.target),
        "PublishedPort": .integer($0.published), "Protocol": .string($0.transport),
      ]
    }
    return [
      "ID": .string(pod), "Name": .string(pod), "Names": .string(pod),
      "Service": .string(workload.name),
      "Project": .text(
        workload.object.annotation(ComposeMetadata.projectName) ?? workload.address.namespace),
      "Image": .string(image), "State": .string(stateName), "Status": .string(statusText),
      "Health": .string(health(in: workload, at: now)),
      "ExitCode": .integer(exitCode ?? 0), "Restarts": .integer(restarts),
      "Publishers": .array(publishers),
      "Ports": .string(ports.map(\.description).joined(separator: ", ")),
    ]
  }

  public static let imageColumns: Listing.Columns = [
    "ContainerName": "CONTAINER", "Repository": "REPOSITORY", "Tag": "TAG", "ID": "DIGEST",
  ]

  /// The fields of `compose images`.
  public var imageFields: JSONValue {
    let parts = image.withImageTag.split(atLast: ":")
    return [
      "ContainerName": .string(pod), "Repository": .text(parts?.before), "Tag": .text(parts?.after),
      "ID": .string(imageID.cut(at: "@").tail ?? imageID),
    ]
  }
}

extension Listing {
  public init(_ columns: Columns, objects: [JSONValue]) {
    let rows = objects.map {
      ($0.object?.members ?? []).map { ($0.name, $0.value.string ?? $0.value.text()) }
    }
    self.init(columns, rows: rows.map { Dictionary($0, uniquingKeysWith: { _, last in last }) })
  }
}
