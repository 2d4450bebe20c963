import Base
public import EventLoop
public import HTTP
import JSON
public import KubeClientCore

/// Asks the API server whose a token is and what its user may do.
///
/// Only a yes is remembered, so a new right counts at once and wrong tokens take up no memory.
public final class TokenCheck {
  /// This is the user's name. A failure has the status 401 or 403, or none if nothing is known.
  public typealias Verdict = Result<String, APIFailure>

  /// A token or a right that was taken away still counts for this long.
  static let lifetime = Duration.seconds(10)
  private static let openReviewsMax = 256

  private let client: APIClient
  private let loop: EventLoop
  private var users: [Claim: String] = [:]
  private var waiting: [Claim: [(Verdict) -> Void]] = [:]

  private struct Claim: Hashable {
    let token: String
    let rights: [AccessRight]
  }

  public init(client: APIClient, loop: EventLoop) {
    self.client = client
    self.loop = loop
  }

  public func check(
    _ fields: HeaderFields, for rights: [AccessRight], then act: @escaping (Verdict) -> Void
  ) {
    guard let token = fields["authorization"].flatMap({ Self.token(in: $0.text) }), !token.isEmpty
    else {
      let advice =
        "run 'kubectl create token SERVICEACCOUNT' and send 'Authorization: Bearer TOKEN'"
      return act(.failure(APIFailure("this request requires a token; \(advice)", status: 401)))
    }
    let claim = Claim(token: token, rights: rights)
    if let user = users[claim] { return act(.success(user)) }
    if waiting[claim] == nil {
      guard waiting.count < Self.openReviewsMax else {
        let reason = "too many other tokens are being verified; try again"
        return act(.failure(APIFailure("cannot verify the token: \(reason)")))
      }
      let check = LoopBound(self, on: loop)
      Task(executorPreference: loop) { [client] in
        let verdict = await TokenCheck.review(claim, by: client)
        check.value.settle(claim, verdict)
      }
    }
    waiting[claim, default: []].append(act)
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

  private func settle(_ claim: Claim, _ verdict: Verdict) {
    if case .success(let user) = verdict {
      users[claim] = user
      loop.schedule(after: Self.lifetime) { [self] in users[claim] = nil }
    }
    for act in waiting.removeValue(forKey: claim) ?? [] { act(verdict) }
  }

  private static func review(_ claim: Claim, by client: APIClient) async -> Verdict {
    func ask(_ group: String, _ kind: String, _ spec: JSONValue) async throws -> JSONValue {
      let address = ObjectAddress("\(group).k8s.io/v1", kind, name: "")
      return try await client.perform(.create(address, ["spec": spec]))?["status"] ?? [:]
    }
    do {
      let found = try await ask("authentication", "TokenReview", ["token": .string(claim.token)])
      guard found["authenticated"]?.bool == true, let user = found["user"],
        let name = user["username"]?.string
      else { return .failure(APIFailure("the token is invalid or has expired", status: 401)) }
      for right in claim.rights {
        let access = try await ask(
          "authorization", "SubjectAccessReview", right.question(about: user))
        guard access["allowed"]?.bool == true else {
          return .failure(APIFailure("\(name) is not allowed to \(right)", status: 403))
        }
      }
      return .success(name)
    } catch {
      return .failure(APIFailure("cannot verify the token: \(error)"))
    }
  }
}
