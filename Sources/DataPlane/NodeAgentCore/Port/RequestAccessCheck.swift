public import Base
import HTTP
import JSON

/// The authentication and authorization of one request to the node agent's port.
///
///     no credentials ----------------------------------------------> 401
///     token --> TokenReview --+-- not authenticated ---------------> 401
///     certificate ------------+--> SubjectAccessReview for each
///                                  permission --+-- none allowed --> 403
///                                               \-- one allowed ---> allow
public struct RequestAccessCheck: Sendable {
  private let node: String
  private let permissions: [NodePermission]
  private var state: State

  private enum State {
    case unauthenticated(String)
    case authenticating(token: String)
    /// `user` is an authentication/v1 UserInfo. `index` is that of the next permission to review.
    case authorizing(user: JSONValue, index: Int)
    case allowed
  }

  public enum AccessCheckAction: Equatable, Sendable {
    case allow
    case reject(AgentHTTPError)
    /// Send the review, and pass its result to `handle`.
    case review(NodeAccessReview)
  }

  static let tokenBytesMax = 16 << 10

  /// Starts the check of a client without a certificate, from its `Authorization` header.
  public init(authorization: Bytes?, node: String, permissions: [NodePermission]) {
    (self.node, self.permissions) = (node, permissions)
    let parts = (authorization?.utf8 ?? "").split(byte: " ")
    if parts.count != 2 || parts[0].lowercased() != "bearer" {
      state = .unauthenticated("send a bearer token or a client certificate")
    } else if parts[1].utf8.count > Self.tokenBytesMax {
      state = .unauthenticated("the bearer token is longer than \(Self.tokenBytesMax) bytes")
    } else {
      state = .authenticating(token: String(parts[1]))
    }
  }

  /// Starts the check of a client with a verified certificate, from its CN and organizations.
  public init(user: String, groups: [String], node: String, permissions: [NodePermission]) {
    (self.node, self.permissions) = (node, permissions)
    let all = JSONValue.strings(groups + ["system:authenticated"])
    state = .authorizing(user: ["username": .string(user), "groups": all], index: 0)
  }

  public var next: AccessCheckAction {
    switch state {
    case .allowed: return .allow
    case .unauthenticated(let reason):
      return .reject(AgentHTTPError(.unauthorized, "Unauthorized: \(reason)\n"))
    case .authenticating(let token): return .review(NodeAccessReview(token: token))
    case .authorizing(let user, let index):
      guard index == permissions.count else {
        return .review(NodeAccessReview(permissions[index], of: user, on: node))
      }
      // The kubelet's message.
      let subresources = permissions.map(\.subresource).joined(separator: " ")
      return .reject(
        AgentHTTPError(
          .forbidden,
          "Forbidden (user=\(user["username"]?.string ?? ""), "
            + "verb=\(permissions.first?.verb ?? ""), resource=nodes, "
            + "subresource(s)=[\(subresources)])\n"))
    }
  }

  public mutating func handle(_ result: NodeAccessReview.Result) {
    switch state {
    case .authenticating:
      state =
        result.user.map { .authorizing(user: $0, index: 0) }
        ?? .unauthenticated("the bearer token is invalid or has expired")
    case .authorizing(let user, let index):
      state = result.kind == .allowed ? .allowed : .authorizing(user: user, index: index + 1)
    case .unauthenticated, .allowed: preconditionFailure("no review is in progress")
    }
  }
}
