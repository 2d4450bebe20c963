public import Base
import JSON

/// A TokenReview or a SubjectAccessReview that the node agent sends to an API server.
public struct NodeAccessReview: Equatable, Sendable {
  public let call: APIServerRequest
  private let isTokenReview: Bool

  public struct Result: Equatable, Sendable {
    let kind: Kind
    /// The authentication/v1 UserInfo of an authenticated token.
    var user: JSONValue?

    enum Kind { case authenticated, allowed, denied }
  }

  /// Without audiences in the review, only tokens for the API server itself are accepted.
  init(token: String) {
    isTokenReview = true
    call = Self.makeReviewCall("authentication", "TokenReview", ["token": .string(token)])
  }

  init(_ permission: NodePermission, of user: JSONValue, on node: String) {
    isTokenReview = false
    var spec = JSONObject()
    spec["user"] = user["username"]
    for field in ["uid", "groups", "extra"] { spec[field] = user[field] }
    spec["resourceAttributes"] = [
      "verb": .string(permission.verb), "version": "v1", "resource": "nodes",
      "subresource": .string(permission.subresource), "name": .string(node),
    ]
    call = Self.makeReviewCall("authorization", "SubjectAccessReview", .object(spec))
  }

  private static func makeReviewCall(_ group: String, _ kind: String, _ spec: JSONValue)
    -> APIServerRequest
  {
    let version = "\(group).k8s.io/v1"
    return .create(
      ["apiVersion": .string(version), "kind": .string(kind), "spec": spec],
      at: "/apis/\(version)/\(kind.lowercased())s")
  }

  /// Throws if the response does not contain a decision.
  public func parseResult(status code: Int, body: Bytes) throws(HostOperationError) -> Result {
    guard let response = try? JSONValue(parsing: body) else {
      throw HostOperationError("the API server returned status \(code) with invalid JSON")
    }
    guard (200...299).contains(code), let status = response["status"]?.object else {
      throw HostOperationError(
        "the API server returned status \(code): \(response["message"]?.string ?? "no result")")
    }
    guard isTokenReview else { return Result(kind: status["allowed"] == true ? .allowed : .denied) }
    guard status["authenticated"] == true, let user = status["user"],
      user["username"]?.string?.isEmpty == false
    else { return Result(kind: .denied) }
    return Result(kind: .authenticated, user: user)
  }
}
