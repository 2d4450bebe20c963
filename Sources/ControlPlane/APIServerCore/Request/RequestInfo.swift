public import Objects

/// The verb and resource of a request, parsed from its method, path and query (apiserver
/// RequestInfoFactory).
///
/// It is parsed once and immutable. It is a class, so that passing it copies nothing.
public final class RequestInfo: Sendable {
  public let verb: Verb
  /// Nil for a non-resource path such as `/healthz`, `/openapi/v3` or `/apis`.
  public let resource: ResourceRequest?
  public let target: APIRequestTarget

  /// The verbs as RBAC names them.
  public enum Verb: String, Hashable, Sendable {
    case get
    case list
    case watch
    case create
    case update
    case patch
    case delete
    case deletecollection
    /// The verbs of non-resource paths, for which RBAC uses the lowercase HTTP method.
    case post
    case put
    case head
    case options
  }

  /// A path below `/api/v1` or `/apis/<group>/<version>`.
  public final class ResourceRequest: Sendable {
    public let group: String
    public let version: String
    /// The resource name in the path, such as `pods`.
    public let plural: String
    /// Empty if there is no subresource.
    public let subresource: String
    /// The path segments after the subresource. Only `proxy` uses them.
    public let rest: [String]
    /// Empty for all namespaces and for cluster-wide resources.
    public let namespace: String
    /// Empty for a collection.
    public let name: String
    /// The resource with that name, or nil for metrics and for resources that are not served. A
    /// custom resource is set by `RequestState.resolveCustomResource(in:)`.
    public let resource: Resource?
    /// Whether the path has the form `/api/v1/watch/pods`. It is deprecated, but some clients
    /// support no other way to watch.
    let isWatchPath: Bool

    /// The name in RBAC rules and messages, such as `pods` or `pods/log`.
    public var qualifiedPlural: String {
      subresource.isEmpty ? plural : "\(plural)/\(subresource)"
    }

    fileprivate init(_ original: ResourceRequest, resource: Resource?) {
      (group, version, plural) = (original.group, original.version, original.plural)
      (namespace, name, subresource) = (original.namespace, original.name, original.subresource)
      (rest, isWatchPath) = (original.rest, original.isWatchPath)
      self.resource = resource
    }

    /// Fails for a non-resource path.
    fileprivate init?(_ parts: [String]) {
      var rest: ArraySlice<String>
      switch parts.first {
      case "api" where parts.count > 2:
        (group, version) = ("", parts[1])
        rest = parts[2...]
      case "apis" where parts.count > 3:
        (group, version) = (parts[1], parts[2])
        rest = parts[3...]
      default: return nil
      }
      isWatchPath = rest.first == "watch" && rest.count > 1
      if isWatchPath { rest = rest.dropFirst() }
      // `namespaces/N/pods` is a resource in a namespace. `namespaces/N`, `namespaces/N/status` and
      // `namespaces/N/finalize` address the namespace itself.
      var namespace = ""
      if rest.first == "namespaces", rest.count > 2 {
        let third = rest[rest.startIndex + 2]
        if rest.count > 3 || (third != "status" && third != "finalize") {
          namespace = rest[rest.startIndex + 1]
          rest = rest.dropFirst(2)
        }
      }
      self.namespace = namespace
      let segments = Array(rest)
      plural = segments[0]
      name = segments.count > 1 ? segments[1] : ""
      subresource = segments.count > 2 ? segments[2] : ""
      self.rest = Array(segments.dropFirst(3))
      resource = ResourceTable.kubernetes.resource(
        group: group, version: version, plural: segments[0])
    }
  }

  /// Fails for an invalid target or an unsupported method.
  public init?(method: String, target text: String) {
    guard let target = APIRequestTarget(text) else { return nil }
    let resource = ResourceRequest(target.parts)
    let verb: Verb? =
      if let resource {
        Self.verb(method, of: resource, target)
      } else {
        Verb(rawValue: method.lowercased())
      }
    guard let verb else { return nil }
    self.target = target
    self.resource = resource
    self.verb = verb
  }

  /// Copies `info` with its resource replaced by a custom resource. `resource` is nil if no CRD
  /// defines it any longer.
  init(_ info: RequestInfo, resource: Resource?) {
    (verb, target) = (info.verb, info.target)
    self.resource = info.resource.map { ResourceRequest($0, resource: resource) }
  }

  private static func verb(
    _ method: String, of resource: ResourceRequest, _ target: APIRequestTarget
  ) -> Verb? {
    // This applies to any method; the handler rejects all but GET.
    if resource.isWatchPath { return .watch }
    switch method {
    case "POST": return .create
    case "PUT": return .update
    case "PATCH": return .patch
    case "DELETE": return resource.name.isEmpty ? .deletecollection : .delete
    case "GET", "HEAD":
      guard resource.name.isEmpty else { return .get }
      return target.booleanParameter("watch") == true ? .watch : .list
    case "OPTIONS" where resource.subresource == "proxy": return .options
    default: return nil
    }
  }
}

extension RequestInfo {
  /// Whether the response is a stream without a time limit.
  var isLongRunning: Bool {
    verb == .watch
      || ["attach", "exec", "log", "portforward", "proxy"].contains(resource?.subresource)
  }
}
