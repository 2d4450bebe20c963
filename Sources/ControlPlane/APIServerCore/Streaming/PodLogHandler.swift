import Base
import HTTP
import Objects
import ReconcilerKit

/// Handles `GET .../pods/<pod>/log`: parses the options and forwards the request to the pod's node
/// (registry/core/pod LogLocation).
enum PodLogHandler {
  static func handleRequest(
    _ exchange: RequestState, _ requested: RequestInfo.ResourceRequest, _ serving: ServerContext
  ) throws(APIStatus) -> HandlerAction {
    let key = ObjectKey(.pod, namespace: requested.namespace, name: requested.name)
    guard !requested.namespace.isEmpty, requested.rest.isEmpty else { throw .noSuchPath }
    let options = try Options(exchange.info.target, pod: requested.name)
    guard let pod = serving.view[key] else {
      throw APIStatus(.notFound(.pod, name: requested.name))
    }
    let container = try PodLocator.resolveContainer(options.container, of: pod)
    guard let node = pod.pod?.node, !node.isEmpty else {
      // A pod that is not scheduled has no log yet.
      guard exchange.isFresh else { return .refresh }
      return .respond(APIResponse(.noContent))
    }
    let missing = MissingLogExplanation(
      pod: pod, container: container, previous: options.isPrevious)
    if let reason = missing.reason {
      // A stale cache must not report a container as waiting after the client has seen it start.
      guard exchange.isFresh else { return .refresh }
      throw .badRequest(reason)
    }
    let agent = try PodLocator.agent(of: node, for: "logs", in: serving.view)
    return .forward(
      NodeAgentRequest(
        node: node, address: agent.address, port: agent.port, method: "GET",
        target: "/containerLogs/\(pod.meta.namespace)/\(pod.meta.name)/\(container)"
          + options.query
      ).withHandshake(of: exchange.request))
  }
}

extension PodLogHandler {
  /// The query parameters (core/v1 PodLogOptions).
  struct Options {
    private(set) var container = ""
    private(set) var isPrevious = false
    /// The query for the node agent, including the question mark, or empty.
    private(set) var query = ""

    init(_ target: APIRequestTarget, pod: String) throws(APIStatus) {
      container = target["container"] ?? ""
      let tail = try target.integerParameter("tailLines")
      let limit = try target.integerParameter("limitBytes")
      let seconds = try target.integerParameter("sinceSeconds")
      let time = try Self.parseSinceTime(target)
      let errors = Self.validationErrors(tail, limit, seconds, hasTime: time != nil)
      if !errors.isEmpty { throw Self.invalidOptionsError(errors, pod) }
      isPrevious = target.booleanParameter("previous") == true
      var pairs: [String] = []
      for name in ["follow", "previous", "timestamps"] where target.booleanParameter(name) == true {
        pairs.append("\(name)=true")
      }
      let numbers = [("tailLines", tail), ("limitBytes", limit), ("sinceSeconds", seconds)]
      for (name, value) in numbers { if let value { pairs.append("\(name)=\(value)") } }
      if let time { pairs.append("sinceTime=\(time.rfc3339Micro)") }
      if !pairs.isEmpty { query = "?" + pairs.joined(separator: "&") }
    }

    private static func parseSinceTime(_ target: APIRequestTarget) throws(APIStatus) -> WallTime? {
      guard let text = target["sinceTime"], !text.isEmpty else { return nil }
      guard let time = WallTime(rfc3339: text) else {
        throw .badRequest(
          "parsing time \"\(text)\" as \"2006-01-02T15:04:05Z07:00\": cannot parse \"\(text)\"")
      }
      return time
    }

    /// Validates the options like Kubernetes' `ValidatePodLogOptions`.
    private static func validationErrors(
      _ tail: Int64?, _ limit: Int64?, _ seconds: Int64?, hasTime: Bool
    ) -> [FieldError] {
      var errors: [FieldError] = []
      func addInvalidError(_ path: String, _ value: Int64, _ detail: String) {
        errors.append(
          FieldError(path: path, type: .invalid, value: "\(value)", detail: detail))
      }
      if let tail, tail < 0 {
        addInvalidError("tailLines", tail, "must be greater than or equal to 0")
      }
      if let limit, limit < 1 { addInvalidError("limitBytes", limit, "must be greater than 0") }
      if seconds != nil && hasTime {
        errors.append(
          FieldError(
            path: "", type: .forbidden,
            detail: "at most one of `sinceTime` or `sinceSeconds` may be specified"))
      } else if let seconds, seconds < 1 {
        addInvalidError("sinceSeconds", seconds, "must be greater than 0")
      }
      return errors
    }

    private static func invalidOptionsError(_ errors: [FieldError], _ pod: String) -> APIStatus {
      let texts = errors.map(\.description)
      let text = texts.count == 1 ? texts[0] : "[\(texts.joined(separator: ", "))]"
      var details = APIStatus.Details(name: pod, kind: "PodLogOptions")
      details.causes = errors.map {
        APIStatus.Cause(reason: $0.causeReason, message: $0.message, field: $0.path)
      }
      return APIStatus(422, "Invalid", "PodLogOptions \"\(pod)\" is invalid: \(text)", details)
    }
  }
}
