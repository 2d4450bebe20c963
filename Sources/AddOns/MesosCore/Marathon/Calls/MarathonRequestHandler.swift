import Base
import HTTP
import JSON
import KubeClientCore

/// One Marathon API request, with the state needed to handle it. Each resource is handled in its
/// own extension.
struct MarathonRequestHandler {
  let request: MarathonRequest
  let snapshot: MarathonSnapshot
  let now: WallTime

  var method: String { request.caller.method }
  var history: DeploymentHistory { snapshot.history }
  var report: MarathonJSONRenderer { MarathonJSONRenderer(snapshot: snapshot, now: now) }

  var notFoundError: MarathonError {
    MarathonError(
      .notFound,
      "\(method) \(request.caller.path) is not supported; run 'keelson help marathon' for details")
  }

  func handle() throws(MarathonError) -> MarathonResponse {
    let segments = request.caller.path.split(byte: "/").map(String.init)
    let rest = Array(segments.dropFirst(2))
    switch (method, segments.prefix(2).joined(separator: "/"), rest.count) {
    case (_, "v2/apps", _):
      return try handleApps(MarathonRoute(rest, verbs: MarathonRoute.appVerbs))
    case (_, "v2/groups", _): return try handleGroups(MarathonRoute(rest, verbs: ["versions"]))
    case ("GET", "v2/tasks", 0): return listTasks(within: .root)
    case ("POST", "v2/tasks", _) where rest == ["delete"]: return try killListedTasks()
    case ("GET", "v2/deployments", 0): return MarathonResponse(.array(history.running.map(\.json)))
    case ("DELETE", "v2/deployments", 1): return try cancelDeployment(rest[0])
    case ("GET", "v2/queue", 0): return MarathonResponse(["queue": .array(report.queue)])
    case ("DELETE", "v2/queue", _) where rest.last == "delay":
      return try resetLaunchDelay(of: MarathonRoute(rest.dropLast(), verbs: []).id)
    case ("GET", "v2/info", 0): return MarathonResponse(info)
    case ("GET", "v2/leader", 0): return MarathonResponse(["leader": .string(request.authority)])
    case ("GET", "metrics", 0): return MarathonResponse(metrics)
    case (_, "v2/eventSubscriptions", _):
      throw MarathonError(
        .notFound, "event callbacks are not supported; use the stream at /v2/events")
    default: throw notFoundError
    }
  }

  private var info: JSONValue {
    let port = request.authority.split(byte: ":").last.flatMap { Int($0) }
    return [
      // Clients use this version to choose the format of their requests.
      "name": "marathon", "version": "1.5.0", "buildref": .string("keelson-\(ProductVersion.text)"),
      "elected": true, "leader": .string(request.authority), "frameworkId": "keelson",
      "marathon_config": ["framework_name": "marathon", "ha": false, "features": ["secrets"]],
      "http_config": ["https_port": .integer(port)], "zookeeper_config": [:],
    ]
  }

  private var metrics: JSONValue {
    func gauge(_ value: Int) -> JSONValue { ["value": .integer(value)] }
    let states = snapshot.allTasks.map(\.state)
    return [
      "gauges": [
        "marathon.apps.active.gauge": gauge(snapshot.tree.apps.count),
        "marathon.groups.active.gauge": gauge(snapshot.tree.groups.count - 1),
        "marathon.deployments.active.gauge": gauge(history.running.count),
        "marathon.instances.running.gauge": gauge(states.count { $0 == .running }),
        "marathon.instances.staged.gauge": gauge(states.count { $0 == .staging }),
      ]
    ]
  }
}

/// A path of the form `ID`, `ID/VERB` or `ID/VERB/ARGUMENT`, where the id may have slashes.
struct MarathonRoute {
  let id: PathID
  private(set) var verb: String?
  private(set) var argument: String?

  /// The path suffixes that the API reserves. An app ID cannot end in one of them.
  static let appVerbs = ["restart", "tasks", "versions", "*"]

  init(_ segments: [String], verbs: [String]) throws(MarathonError) {
    var segments = segments
    // The last segment is an argument only if it contains a dot or a colon, as versions and task
    // IDs do. For example, `/shop/tasks/mail` is an app ID.
    if segments.dropLast().last.map(verbs.contains) == true,
      segments.last?.contains(where: ".:".contains) == true
    {
      argument = segments.popLast()
    }
    if segments.last.map(verbs.contains) == true { verb = segments.popLast() }
    // `/shop/*/tasks` lists the tasks of a group.
    if verb == "tasks", segments.last == "*" { segments.removeLast() }
    guard let id = PathID(segments.joined(separator: "/")) else {
      throw .invalid("/id", PathID.rule)
    }
    self.id = id
  }
}
