public import Objects

/// What a request is about, from its method, path and query alone (apiserver RequestInfoFactory).
///
/// Read once for each request and never changed: an object, so that handing it on copies nothing.
public final class RequestInfo: Sendable {
  public let verb: Verb
  /// Nil for a path that names no resource: `/healthz`, `/openapi/v3`, `/apis`.
  public let resource: ResourceRequest?
  public let target: APIRequestTarget

  /// As RBAC names them.
  public enum Verb: String, Hashable, Sendable {
    case get
    case list
    case watch
    case create
    case update
    case patch
    case delete
    case deletecollection
    /// Of a path without resource; RBAC knows these by the method in lower case.
    case post
    case put
    case head
    case options
  }

  /// A path below `/api/v1` or `/apis/<group>/<version>`.
  public final class ResourceRequest: Sendable {
    public let group: String
    public let version: String
    /// As the path spells it: `pods`.
    public let plural: String
    /// Empty for none.
    public let subresource: String
    /// What follows the subresource: of `proxy` only.
    public let rest: [String]
    /// Empty for all namespaces and for cluster-wide resources.
    public let namespace: String
    /// Empty for a collection.
    public let name: String
    /// The resource of that name; nil for metrics, and for what is not served. A custom resource is
    /// here once `Exchange.resolve(in:)` has found it.
    public let resource: Resource?
    /// Of `/api/v1/watch/pods`, which watches without being asked to by its query: deprecated, and
    /// all that some clients know.
    let isWatchPath: Bool

    /// As RBAC and messages name it: `pods`, `pods/log`.
    public var qualifiedPlural: String {
      subresource.isEmpty ? plural : "\(plural)/\(subresource)"
    }

    fileprivate init(_ original: ResourceRequest, resource: Resource?) {
      (group, version, plural) = (original.group, original.version, original.plural)
      (namespace, name, subresource) = (original.namespace, original.name, original.subresource)
      (rest, isWatchPath) = (original.rest, original.isWatchPath)
      self.resource = resource
    }

    /// Nil where the path names no resource.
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
      // `namespaces/N/pods` lies in a namespace; `namespaces/N`, `namespaces/N/status` and
      // `namespaces/N/finalize` are about the namespace itself.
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

  /// Nil for a target that cannot be read, or a method that HTTP's APIs do not have.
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

  /// Makes the same request for a resource that a definition brings, or brings no longer.
  init(_ info: RequestInfo, resource: Resource?) {
    (verb, target) = (info.verb, info.target)
    self.resource = info.resource.map { ResourceRequest($0, resource: resource) }
  }

  private static func verb(
    _ method: String, of resource: ResourceRequest, _ target: APIRequestTarget
  ) -> Verb? {
    // Whatever the method: the handler refuses all but GET.
    if resource.isWatchPath { return .watch }
    switch method {
    case "POST": return .create
    case "PUT": return .update
    case "PATCH": return .patch
    case "DELETE": return resource.name.isEmpty ? .deletecollection : .delete
    case "GET", "HEAD":
      guard resource.name.isEmpty else { return .get }
      return target.flag("watch") == true ? .watch : .list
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
