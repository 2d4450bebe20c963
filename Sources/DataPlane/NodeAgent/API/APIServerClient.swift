import Base
import EventLoop
import HTTP
import NodeAgentCore
import Objects
import Transport

/// Requests tokens, Secrets and access reviews from the API servers, and writes pods' Events, as
/// `system:node:NAME`. Use it only on the loop's thread.
final class APIServerClient {
  /// Called after each request. The status is nil if there was no response.
  var onResponse: (_ method: String, _ status: Int?) -> Void = { _, _ in }
  private let loop: EventLoop
  private let logger: Logger
  private let node: String
  /// Separate connections, so that a token request never waits for an Event or a review.
  private let clients: (tokens: HTTPClient, events: HTTPClient, reviews: HTTPClient)?
  private let servers: [HTTPClient.Server]
  private let recorder: CoreHost<EventRecorder>
  private var areEventsFailing = false

  private static let timeout = Duration.seconds(5)

  init(_ configuration: AgentConfiguration, loop: EventLoop, logger: Logger) {
    self.loop = loop
    self.logger = logger
    node = configuration.node
    servers = configuration.apiServers?.endpoints.map { .init($0) } ?? []
    clients = configuration.apiServers.map { servers in
      func makeClient() -> HTTPClient { HTTPClient(loop: loop, settings: servers.settings) }
      return (makeClient(), makeClient(), makeClient())
    }
    recorder = CoreHost(EventRecorder(node: configuration.node), on: loop)
    recorder.setEffectHandler { [weak self] in self?.perform($0) }
  }

  /// `completion` is always called asynchronously.
  func requestToken(
    _ request: PodTokenRequest,
    completion: @escaping (Result<IssuedToken, HostOperationError>) -> Void
  ) {
    send(
      request.call, by: clients?.tokens, request.parseResponse, request.makeFetchFailure, completion
    )
  }

  /// `completion` is always called asynchronously.
  func fetchSecretData(
    _ key: ObjectKey, completion: @escaping (Result<[String: String], HostOperationError>) -> Void
  ) {
    let request = SecretRequest(key)
    send(
      request.call, by: clients?.tokens, request.parseResponse, request.makeFetchFailure, completion
    )
  }

  private func send<Value>(
    _ call: APIServerRequest, by client: HTTPClient?,
    _ parse: @escaping (Int, Bytes) -> Result<Value, HostOperationError>,
    _ failure: @escaping (String) -> HostOperationError,
    _ completion: @escaping (Result<Value, HostOperationError>) -> Void
  ) {
    guard let client else {
      let reason = "no API server is configured; start the node agent with --api-servers"
      return loop.submitLocally { completion(.failure(failure(reason))) }
    }
    send(call, by: client) { outcome in
      switch outcome {
      case .success(let response): completion(parse(Int(response.status.rawValue), response.body))
      case .failure(let error):
        completion(.failure(failure("no API server is responding: \(error)")))
      }
    }
  }

  /// Sends a TokenReview or a SubjectAccessReview. `completion` is always called asynchronously.
  func sendReview(
    _ review: NodeAccessReview,
    completion: @escaping (Result<NodeAccessReview.Result, HostOperationError>) -> Void
  ) {
    func parse(status: Int, body: Bytes) -> Result<NodeAccessReview.Result, HostOperationError> {
      Result { () throws(HostOperationError) in try review.parseResult(status: status, body: body) }
    }
    send(review.call, by: clients?.reviews, parse, { HostOperationError($0) }, completion)
  }

  /// Prevents pods from being scheduled to the devices of a driver that was removed from the node.
  func deleteResourceSlices(of driver: String) {
    send(DRADriver.deleteSlicesCall(of: driver, from: node), by: clients?.events) {
      [logger] outcome in
      if case .success(let response) = outcome, response.status == .ok { return }
      logger.warn("failed to delete the ResourceSlices of a removed driver", ["driver": driver])
    }
  }

  /// Records an Event asynchronously, if an API server is configured.
  func record(_ event: PodEventRecord) {
    if clients != nil { recorder.enqueue(.record(event)) }
  }

  func close() {
    recorder.close()
    clients?.tokens.close()
    clients?.events.close()
    clients?.reviews.close()
  }

  private func perform(_ effect: EventRecorder.Effect) {
    switch effect {
    case .wake(let due): recorder.scheduleTick(at: due)
    case .send(let call):
      send(call, by: clients?.events) { [weak self] in self?.handleEventResponse($0) }
    }
  }

  private func handleEventResponse(_ outcome: HTTPClient.Outcome) {
    var status: Int?
    var errorMessage: String?
    switch outcome {
    case .success(let response):
      let code = Int(response.status.rawValue)
      status = code
      // `EventRecorder` recovers from the statuses 404 and 409.
      if code >= 300, code != 404, code != 409 { errorMessage = response.body.prefix(300).text }
    case .failure(let error): errorMessage = "\(error)"
    }
    if let errorMessage, !areEventsFailing {
      logger.warn("failed to send an Event to the API server", ["error": errorMessage])
    }
    areEventsFailing = errorMessage != nil
    recorder.enqueue(.responseReceived(status: status))
  }

  private func send(
    _ call: APIServerRequest, by client: HTTPClient?,
    completion: @escaping (HTTPClient.Outcome) -> Void
  ) {
    let fields: HeaderFields = [
      "accept": "application/json", "content-type": call.contentType, "user-agent": "kubelet",
    ]
    let request = HTTPClient.Request(call.method, call.path, fields: fields, body: call.body)
    client?.enqueue(request, toAnyOf: servers, timeout: Self.timeout) { [onResponse] outcome in
      onResponse(call.method.text, try? Int(outcome.get().status.rawValue))
      completion(outcome)
    }
  }
}
