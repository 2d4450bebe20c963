import Base
import Cryptography
import EventLoop
import HTTP
import Linux
import NodeAgentCore
import Transport

/// Authenticates and authorizes the requests to the agent's port, by sending the reviews of each
/// `RequestAccessCheck` to an API server. Use it only on the loop's thread.
final class AgentPortAuthorizer {
  /// Receives nil if the request is allowed.
  typealias Completion = (AgentHTTPError?) -> Void

  private let node: String
  private let configuration: AgentPortConfiguration
  private let apiServer: APIServerClient
  private let logger: Logger
  private var cache: AccessReviewCache
  private var checks: [HTTPStreamID: (check: RequestAccessCheck, completion: Completion)] = [:]
  /// The requests that wait for each review in progress, by the review's digest.
  private var reviews: [Bytes: [HTTPStreamID]] = [:]
  private var isFailing = false

  private static let reviewsMax = 64
  private static let requestsPerReviewMax = 64

  init(
    _ configuration: AgentPortConfiguration, node: String, apiServer: APIServerClient,
    logger: Logger
  ) {
    self.node = node
    self.configuration = configuration
    self.apiServer = apiServer
    self.logger = logger
    cache = AccessReviewCache(configuration.cacheLifetimes)
  }

  /// `path` contains the segments by which the request will be routed. `completion` may be called
  /// synchronously, and is not called after `cancelAuthorization`.
  func authorize(
    _ request: HTTPRequest, path: [String], on id: HTTPStreamID, completion: @escaping Completion
  ) {
    // A request from an API server needs no review, because the API server has authorized the user.
    if configuration.isAPIServer(request.peer) { return completion(nil) }
    let permissions = NodePermission.sufficientPermissions(
      isGet: request.method == "GET", path: path)
    let check =
      if let identity = request.peer.identity, !identity.commonName.isEmpty {
        RequestAccessCheck(
          user: identity.commonName, groups: identity.organizations, node: node,
          permissions: permissions)
      } else {
        RequestAccessCheck(
          authorization: request.fields["authorization"], node: node, permissions: permissions)
      }
    checks[id] = (check, completion)
    continueAuthorization(id)
  }

  func cancelAuthorization(_ id: HTTPStreamID) { checks[id] = nil }

  private func continueAuthorization(_ id: HTTPStreamID) {
    while let step = checks[id]?.check.next {
      switch step {
      case .allow: return completeAuthorization(id, nil)
      case .reject(let rejection): return completeAuthorization(id, rejection)
      case .review(let review):
        // Use a digest as the key, so that the cache does not store tokens.
        let key = Digest.hash(review.call.body, .sha256)
        guard let result = cache.result(for: key, at: Machine.now()) else {
          return send(review, key: key, for: id)
        }
        checks[id]?.check.handle(result)
      }
    }
  }

  private func completeAuthorization(_ id: HTTPStreamID, _ rejection: AgentHTTPError?) {
    checks.removeValue(forKey: id)?.completion(rejection)
  }

  private func send(_ review: NodeAccessReview, key: Bytes, for id: HTTPStreamID) {
    let waiting = reviews[key]?.count
    guard waiting.map({ $0 < Self.requestsPerReviewMax }) ?? (reviews.count < Self.reviewsMax)
    else {
      return completeAuthorization(
        id, AgentHTTPError(.tooManyRequests, "too many requests await authorization; try again\n"))
    }
    reviews[key, default: []].append(id)
    guard waiting == nil else { return }
    apiServer.sendReview(review) { [weak self] in self?.handleReviewResult($0, key: key) }
  }

  private func handleReviewResult(
    _ outcome: Result<NodeAccessReview.Result, HostOperationError>, key: Bytes
  ) {
    let waiting = reviews.removeValue(forKey: key) ?? []
    switch outcome {
    case .success(let result):
      isFailing = false
      cache.add(result, for: key, at: Machine.now())
      for id in waiting {
        checks[id]?.check.handle(result)
        continueAuthorization(id)
      }
    case .failure(let failure):
      if !isFailing {
        logger.warn("failed to check the credentials of a request", ["error": failure.message])
      }
      isFailing = true
      // The client may be anonymous, so the details stay in the log.
      let text = "cannot check the credentials with an API server; see the node agent's log\n"
      for id in waiting { completeAuthorization(id, AgentHTTPError(.serviceUnavailable, text)) }
    }
  }
}
