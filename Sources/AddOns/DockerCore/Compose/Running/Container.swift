public import JSON
import KubeClientCore

/// The one container of a service's pod, as its node reports it.
public struct Container: Hashable, Sendable {
  public let pod: String
  public let service: String
  public let node: String
  public let state: State
  public let restarts: Int
  /// The pod has ended, and its container will not be started again.
  public let isFinished: Bool
  public let isLeaving: Bool
  let version: String?
  private let spec: JSONValue
  private let hostAddress: String

  public enum State: Hashable, Sendable {
    case waiting(reason: String)
    /// The container will not start unless somebody acts.
    case stuck(reason: String)
    case running(isReady: Bool)
    case exited(code: Int)
  }

  private static let hopeless: Set = [
    "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName",
    "CreateContainerConfigError",
  ]

  public init(pod object: JSONValue) {
    let status = object["status"] ?? [:]
    pod = object["metadata"]?["name"]?.string ?? ""
    service = object.label(Mark.service) ?? ""
    node = object["spec"]?["nodeName"]?.string ?? ""
    version = object.label(Mark.version)
    isLeaving = object["metadata"]?["deletionTimestamp"]?.string != nil
    isFinished = ["Succeeded", "Failed"].contains(status["phase"]?.string)
    restarts = Int(status["containerStatuses"]?[0]?["restartCount"]?.int64 ?? 0)
    state = Self.state(status)
    spec = object["spec"]?["containers"]?[0] ?? [:]
    hostAddress = status["hostIP"]?.string ?? ""
  }

  private static func state(_ status: JSONValue) -> State {
    let container = status["containerStatuses"]?[0]
    let (now, before) = (container?["state"], container?["lastState"])
    if now?["running"]?.object != nil { return .running(isReady: container?["ready"] == true) }
    if let end = now?["terminated"] ?? before?["terminated"] {
      if end["reason"] == "StartError" { return .stuck(reason: explanation(end)) }
      return .exited(code: Int(end["exitCode"]?.int64 ?? 0))
    }
    if status["phase"] == "Failed" { return .stuck(reason: explanation(status)) }
    let unscheduled = status["conditions"]?.array?.first { $0["reason"] == "Unschedulable" }
    let cause = now?["waiting"] ?? unscheduled ?? [:]
    let reason = explanation(cause)
    let isHopeless = hopeless.contains(cause["reason"]?.string ?? "")
    return isHopeless ? .stuck(reason: reason) : .waiting(reason: reason)
  }

  private static func explanation(_ cause: JSONValue) -> String {
    cause["message"]?.string ?? cause["reason"]?.string ?? "Pending"
  }

  public var isStuck: Bool {
    if case .stuck = state { true } else { false }
  }

  public var hasRun: Bool {
    switch state {
    case .running, .exited: true
    case .waiting, .stuck: false
    }
  }

  public var statusText: String {
    switch state {
    case .waiting(let reason), .stuck(let reason): "waiting: \(reason)"
    case .running where isLeaving: "stopping"
    case .running where spec["readinessProbe"]?.object == nil: "running"
    case .running(let isReady): isReady ? "running (healthy)" : "running (not healthy)"
    case .exited(let code): "exited (\(code))"
    }
  }

  /// Returns the table of `compose ps`. The project's Services tell the node ports.
  public static func table(_ containers: [Container], services: [JSONValue]) -> [[String]] {
    let rows = containers.map { container in
      [
        container.pod, container.service, container.spec["image"]?.string?.cut(at: "@").head ?? "",
        container.statusText, String(container.restarts),
        container.ports(services).joined(separator: ", "),
      ]
    }
    return [["NAME", "SERVICE", "IMAGE", "STATUS", "RESTARTS", "PORTS"]] + rows
  }

  private func ports(_ services: [JSONValue]) -> [String] {
    func text(_ port: JSONValue, at address: String, outer: String, inner: String) -> String? {
      guard let published = port[outer]?.int64, let target = port[inner]?.int64 else { return nil }
      return "\(address):\(published)->\(target)/\(port["protocol"]?.string?.lowercased() ?? "tcp")"
    }
    let fixed = (spec["ports"]?.array ?? []).compactMap {
      text($0, at: $0["hostIP"]?.string ?? "0.0.0.0", outer: "hostPort", inner: "containerPort")
    }
    let chosen = services.filter { $0.label(Mark.service) == service }
      .flatMap { $0["spec"]?["ports"]?.array ?? [] }
      .compactMap { text($0, at: hostAddress, outer: "nodePort", inner: "port") }
    return fixed + chosen
  }
}
