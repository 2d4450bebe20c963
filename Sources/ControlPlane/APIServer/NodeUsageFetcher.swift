import APIServerCore
import Base
import EventLoop
import HTTP
import JSON
import Linux
import Objects
import Transport

/// Runs a `UsageCollector` over connections to the node agents. Use it only on the loop's thread.
final class NodeUsageFetcher {
  private let host: CoreHost<UsageCollector>
  /// Nil if this API server has no client certificate for node agents.
  private let settings: ChannelSettings?
  private let loop: EventLoop
  private let logger: Logger
  /// One connection for each recently queried node, because a handshake costs far more than a
  /// request.
  private var connections: [String: (agent: NodeAgentRequest, client: HTTPClient)] = [:]

  /// A reused connection that does not respond within this time is replaced once by a new one.
  private static let timeout = Duration.seconds(5)

  init(
    settings: ChannelSettings?, loop: EventLoop, logger: Logger,
    respond: @escaping (RequestID, [String: NodeUsage]) -> Void
  ) {
    self.settings = settings
    self.loop = loop
    self.logger = logger
    host = CoreHost(UsageCollector(), on: loop)
    host.setEffectHandler { [weak self] effect in
      switch effect {
      case .fetch(let agent): self?.fetchUsage(agent)
      case .respond(let id, let usage): respond(id, usage)
      case .disconnect(let node): self?.disconnect(node)
      case .wake(let due): self?.host.scheduleTick(at: due)
      }
    }
  }

  func requestUsage(_ agents: [NodeAgentRequest], for id: RequestID) {
    host.enqueue(.requested(id, agents))
  }

  func close() {
    host.close()
    for node in connections.keys { disconnect(node) }
  }

  private func fetchUsage(_ agent: NodeAgentRequest) {
    let node = agent.node
    guard let settings else {
      return reportFetchFailure(node, "this API server has no client certificate for node agents")
    }
    guard SocketHost(agent.address) != nil, let port = UInt16(exactly: agent.port) else {
      return reportFetchFailure(node, "the node has no IP address")
    }
    if connections[node]?.agent != agent {
      disconnect(node)
      connections[node] = (agent, HTTPClient(loop: loop, settings: settings))
    }
    let server = HTTPClient.Server(Endpoint(host: agent.address, port: port), named: node)
    let request = HTTPClient.Request(Bytes(agent.method), agent.target)
    connections[node]?.client.enqueue(request, toAnyOf: [server], timeout: Self.timeout) {
      [weak self] outcome in
      switch outcome {
      case .success(let response): self?.handleResponse(response, from: node)
      case .failure(let error):
        self?.reportFetchFailure(
          node, error.description, as: error == .timedOut ? .timedOut : .failed)
      }
    }
  }

  private func handleResponse(_ response: HTTPResponse, from node: String) {
    guard response.status == .ok else {
      return reportFetchFailure(
        node, "the node agent responded with HTTP status \(response.status.rawValue)")
    }
    do throws(JSONError) {
      guard let usage = NodeUsage(try JSONValue(parsing: response.body)) else {
        return reportFetchFailure(node, "the response does not contain resource usage")
      }
      host.enqueue(.fetched(node: node, .measured(usage)))
    } catch {
      reportFetchFailure(node, "the response is not valid JSON: \(error)")
    }
  }

  private func reportFetchFailure(
    _ node: String, _ reason: String, as outcome: UsageCollector.NodeFetchResult = .failed
  ) {
    logger.warn("failed to fetch node metrics", ["node": node, "reason": reason])
    host.enqueue(.fetched(node: node, outcome))
  }

  private func disconnect(_ node: String) { connections.removeValue(forKey: node)?.client.close() }
}
