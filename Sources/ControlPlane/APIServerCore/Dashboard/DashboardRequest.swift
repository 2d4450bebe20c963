public import ReconcilerKit
public import Registry

/// A request for a path below `/page`, which the core hands to the shell once it knows who asks.
///
/// It is not authorized yet, because a browser needs the page's files before it can sign in.
/// Whoever answers it asks `check` or `allows` before showing anything of the cluster.
public struct DashboardRequest: Sendable {
  public let request: APIRequest
  public let target: APIRequestTarget
  public let user: UserInfo
  /// The view holds every API object, whatever the user may read.
  public let view: ClusterView
  private let access: AccessRules

  /// Returns nil for a request with any other path.
  static func verdict(_ exchange: Exchange, _ serving: ServerContext) -> HandlerAction? {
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

  /// Tells whether RBAC lets the user do this.
  public func allows(_ attributes: AccessAttributes) -> Bool {
    access.reason(user, may: attributes) != nil
  }

  /// Throws 403 unless RBAC lets the user do this.
  public func check(_ attributes: AccessAttributes) throws(APIStatus) {
    guard allows(attributes) else { throw Authorization.forbidden(user, attributes) }
  }
}
