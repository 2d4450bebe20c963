import APIServerCore
import Base
import EventLoop
import HTTP
import Linux
import Transport

/// Sends requests to many node agents with limited concurrency and collects their complete
/// responses. Use it only on the loop's thread.
final class NodeAgentRequestBatch {
  private let requests: [NodeAgentRequest]
  private let client: HTTPClient
  private let completion: ([OutboundCall.Outcome]) -> Void
  private let deadline = Machine.now() + .seconds(15)
  private var outcomes: [OutboundCall.Outcome]
  private var nextIndex = 0
  private var inFlightCount = 0

  private static let inFlightCountMax = 32
  private static let timeout = Duration.seconds(5)

  /// Calls `completion` once, with one outcome for each request, in order. `client` is nil if this
  /// API server has no client certificate for node agents.
  static func sendAll(
    _ requests: [NodeAgentRequest], by client: HTTPClient?,
    completion: @escaping ([OutboundCall.Outcome]) -> Void
  ) {
    guard let client else {
      return completion(
        requests.map { _ in .failed("this API server has no client certificate for node agents") })
    }
    NodeAgentRequestBatch(requests, client: client, completion: completion).sendPendingRequests()
  }

  private init(
    _ requests: [NodeAgentRequest], client: HTTPClient,
    completion: @escaping ([OutboundCall.Outcome]) -> Void
  ) {
    self.requests = requests
    self.client = client
    self.completion = completion
    outcomes = requests.map { _ in .failed("no request was sent to the node agent") }
  }

  private func sendPendingRequests() {
    while inFlightCount < Self.inFlightCountMax, nextIndex < requests.count,
      Machine.now() < deadline
    {
      sendRequest(at: nextIndex)
      nextIndex += 1
    }
    if inFlightCount == 0 { completion(outcomes) }
  }

  private func sendRequest(at index: Int) {
    let agent = requests[index]
    guard SocketHost(agent.address) != nil, let port = UInt16(exactly: agent.port) else { return }
    let server = HTTPClient.Server(
      Endpoint(host: agent.address, port: port), named: agent.node)
    let request = HTTPClient.Request(Bytes(agent.method), agent.target)
    inFlightCount += 1
    client.send(request, to: server, timeout: Self.timeout) { [self] outcome in
      outcomes[index] =
        switch outcome {
        case .success(let response): .responded(APIResponse(response.status, body: response.body))
        case .failure(let error): .failed(error.description)
        }
      inFlightCount -= 1
      sendPendingRequests()
    }
  }
}
