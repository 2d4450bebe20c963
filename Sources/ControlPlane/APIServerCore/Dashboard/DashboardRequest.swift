public import ReconcilerKit
public import Registry

/// A request for a path below `/page`, which `APICore` passes to `APIServer` after authentication.
///
/// It is not authorized yet, because a browser needs the dashboard's files before it can sign in.
/// The handler must call `requirePermission` or `allows` before it returns any cluster data.
public struct DashboardRequest: Sendable {
  public let request: APIRequest
  public let target: APIRequestTarget
  public let user: UserInfo
  /// All API objects, regardless of what the user may read.
  public let view: ClusterView
  private let access: RBACIndex

  /// Returns nil for a request with any other path.
  static func handleRequest(_ exchange: RequestState, _ serving: ServerContext) -> HandlerAction? {
    let info = exchange.info
    guard info.resource == nil, info.target.parts.first == "page", let user = exchange.user else {
      return nil
    }
    guard serving.isReady else { return .refresh }
    return .page(
      DashboardRequest(
        request: exchange.request, target: info.target, user: user, view: serving.view,
        access: serving.access))
  }

  public func allows(_ attributes: AccessAttributes) -> Bool { access.allows(user, attributes) }

  /// Throws 403 unless RBAC allows the user this action.
  public func requirePermission(_ attributes: AccessAttributes) throws(APIStatus) {
    guard allows(attributes) else { throw Authorization.forbidden(user, attributes) }
  }
}
