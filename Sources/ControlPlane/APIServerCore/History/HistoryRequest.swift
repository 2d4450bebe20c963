import Base
public import ReconcilerKit
public import Registry

/// A request for the cluster history, which `APICore` passes to `APIServer` after authentication.
///
/// It is not authorized yet, because the permissions are those of the objects in the response.
public struct HistoryRequest: Sendable {
  /// The last part of the path.
  public enum Route: String, Sendable {
    case changes, objects, diff, blame, undo, purge
    /// The stored records, for other API servers.
    case records
  }

  public static let root = "/apis/history.keelson.dev/v1"

  public let route: Route
  public let user: String
  /// Every API object at `revision`, which includes all writes from before the request.
  public let view: ClusterView
  public let revision: Int64
  public let allows: @Sendable (AccessAttributes) -> Bool
  private let target: APIRequestTarget

  /// Returns nil if the path does not match a `Route`.
  public init?(
    _ target: APIRequestTarget, user: String, view: ClusterView, revision: Int64,
    allows: @escaping @Sendable (AccessAttributes) -> Bool
  ) {
    guard let route = target.path.removingPrefix(Self.root + "/").flatMap(Route.init) else {
      return nil
    }
    (self.route, self.target, self.user) = (route, target, user)
    (self.view, self.revision, self.allows) = (view, revision, allows)
  }

  /// A query parameter; nil if it is absent or empty.
  public subscript(parameter: String) -> String? {
    target[parameter].flatMap { $0.isEmpty ? nil : $0 }
  }

  public func requirePermission(_ attributes: AccessAttributes) throws(APIStatus) {
    if !allows(attributes) { throw forbidden(attributes) }
  }

  public func forbidden(_ attributes: AccessAttributes, _ reason: String = "") -> APIStatus {
    Authorization.forbidden(UserInfo(name: user), attributes, reason)
  }

  public static func unavailable(_ reason: String) -> APIStatus {
    .serviceUnavailable("the history is not available: \(reason)")
  }

  /// Returns nil for any other request.
  static func handleRequest(_ exchange: RequestState, _ serving: ServerContext) throws(APIStatus)
    -> HandlerAction?
  {
    guard exchange.info.resource?.group == "history.keelson.dev", let user = exchange.user else {
      return nil
    }
    let request = HistoryRequest(
      exchange.info.target, user: user.name, view: serving.view, revision: serving.revision
    ) { [access = serving.access] in access.allows(user, $0) }
    guard let request else { return nil }
    guard user != .anonymous, request.route != .records || user.isMaster else {
      throw Authorization.forbidden(user, Authorization.attributes(of: exchange.info))
    }
    guard exchange.info.verb == (request.route == .purge ? .create : .list) else {
      throw .methodNotAllowed
    }
    return exchange.isFresh ? .history(request) : .refresh
  }
}
