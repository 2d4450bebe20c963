import Base
public import EventLoop
public import HTTP
import JSON
public import KubeClientCore

/// Authenticates and authorizes tokens with the API server.
///
/// Only successes are cached, so a new permission takes effect immediately and invalid tokens use
/// no memory.
public final class TokenReviewer {
  /// The user's name, or a failure with status 401 or 403, or with no status if the review could
  /// not be performed.
  public typealias ReviewResult = Result<String, APIFailure>

  /// A revoked token or permission stays valid for at most this long.
  static let cacheTTL = Duration.seconds(10)
  private static let openReviewsMax = 256

  private let client: APIClient
  private let loop: EventLoop
  private var users: [CacheKey: String] = [:]
  private var waiting: [CacheKey: [(ReviewResult) -> Void]] = [:]

  private struct CacheKey: Hashable {
    let token: String
    let permissions: [AccessPermission]
  }

  public init(client: APIClient, loop: EventLoop) {
    self.client = client
    self.loop = loop
  }

  public func authorize(
    _ fields: HeaderFields, for permissions: [AccessPermission],
    then completion: @escaping (ReviewResult) -> Void
  ) {
    guard let token = fields["authorization"].flatMap({ Self.token(in: $0.text) }), !token.isEmpty
    else {
      let hint = "run 'kubectl create token SERVICEACCOUNT' and send 'Authorization: Bearer TOKEN'"
      return completion(.failure(APIFailure("this request requires a token; \(hint)", status: 401)))
    }
    let key = CacheKey(token: token, permissions: permissions)
    if let user = users[key] { return completion(.success(user)) }
    if waiting[key] == nil {
      guard waiting.count < Self.openReviewsMax else {
        let reason = "too many other tokens are being verified; try again"
        return completion(.failure(APIFailure("cannot verify the token: \(reason)")))
      }
      let reviewer = LoopBound(self, on: loop)
      Task(executorPreference: loop) { [client] in
        let result = await TokenReviewer.review(key, by: client)
        reviewer.value.completeReview(key, result)
      }
    }
    waiting[key, default: []].append(completion)
  }

  /// Reads `Bearer TOKEN`, DC/OS's `token=TOKEN`, or the password of `Basic` (RFC 7617).
  private static func token(in authorization: String) -> String? {
    let parts = authorization.split(maxSplits: 1) { $0 == " " || $0 == "=" }
    guard parts.count == 2 else { return nil }
    let value = String(parts[1].drop { $0 == " " })
    switch parts[0].lowercased() {
    case "bearer", "token": return value
    case "basic": return Base64.decode(value).map { String($0.text.drop { $0 != ":" }.dropFirst()) }
    default: return nil
    }
  }

  private func completeReview(_ key: CacheKey, _ result: ReviewResult) {
    if case .success(let user) = result {
      users[key] = user
      loop.schedule(after: Self.cacheTTL) { [self] in users[key] = nil }
    }
    for completion in waiting.removeValue(forKey: key) ?? [] { completion(result) }
  }

  private static func review(_ key: CacheKey, by client: APIClient) async -> ReviewResult {
    func createReview(_ group: String, _ kind: String, _ spec: JSONValue) async throws -> JSONValue
    {
      let address = APIObjectReference("\(group).k8s.io/v1", kind, name: "")
      return try await client.perform(.create(address, ["spec": spec]))?["status"] ?? [:]
    }
    do {
      let found = try await createReview(
        "authentication", "TokenReview", ["token": .string(key.token)])
      guard found["authenticated"]?.bool == true, let user = found["user"],
        let name = user["username"]?.string
      else { return .failure(APIFailure("the token is invalid or has expired", status: 401)) }
      for permission in key.permissions {
        let access = try await createReview(
          "authorization", "SubjectAccessReview", permission.reviewSpec(forUser: user))
        guard access["allowed"]?.bool == true else {
          return .failure(APIFailure("\(name) is not allowed to \(permission)", status: 403))
        }
      }
      return .success(name)
    } catch {
      return .failure(APIFailure("cannot verify the token: \(error)"))
    }
  }
}
