import API
import Base
import EventLoop
import HTTP
import JSON
import Linux
import Objects
import Transport

/// Runs a `UsageSurvey` on connections to the agents' ports. On the loop's thread only.
final class AgentUsage {
  private let host: CoreHost<UsageSurvey>
  /// Nil where this API server has no certificate for agents.
  private let settings: ChannelSettings?
  private let loop: EventLoop
  private let logger: Logger
  private var fetches: [String: Fetch] = [:]

  private struct Fetch {
    let stream: HTTPStream
    let timer: LoopTimer
    var body = ByteBuffer()
  }

  /// A node of 110 pods needs a fiftieth of this.
  private static let bodyBytesMax = 1 << 20

  init(
    settings: ChannelSettings?, loop: EventLoop, logger: Logger,
    answer: @escaping (RequestID, [String: NodeUsage]) -> Void
  ) {
    self.settings = settings
    self.loop = loop
    self.logger = logger
    host = CoreHost(UsageSurvey(), on: loop)
    host.carryOut { [weak self] effect in
      switch effect {
      case .fetch(let agent): self?.fetch(agent)
      case .answer(let id, let usage): answer(id, usage)
      case .wake(let due): self?.host.wake(at: due)
      }
    }
  }

  func ask(_ agents: [AgentRequest], for id: RequestID) { host.take(.wanted(id, agents)) }

  func close() { host.close() }

  private func fetch(_ agent: AgentRequest) {
    let node = agent.node
    guard let settings else { return fail(node, "this API server has no certificate for agents") }
    guard let target = agent.httpTarget else { return fail(node, "the node has no IP address") }
    let timeout = UsageSurvey.fetchTimeout
    let stream = HTTPStream("GET", target, settings: settings, loop: loop, headTimeout: timeout) {
      [weak self] in self?.received($0, from: node)
    }
    // The stream itself limits the wait for the head only.
    let timer = loop.schedule(after: timeout) { [weak self] in
      self?.received(.failed(.timedOut), from: node)
    }
    fetches[node] = Fetch(stream: stream, timer: timer)
  }

  private func received(_ event: HTTPStreamEvent, from node: String) {
    switch event {
    case .head(.ok, _): break
    case .head(let status, _): fail(node, "status \(status.rawValue)")
    case .body(let bytes):
      fetches[node]?.body.write(bytes)
      if fetches[node]?.body.count ?? 0 > Self.bodyBytesMax { fail(node, "the answer is too long") }
    case .end:
      do throws(JSONError) {
        let json = try JSONValue(parsing: fetches[node]?.body.take() ?? Bytes())
        guard let usage = NodeUsage(json) else { return fail(node, "the answer is no usage") }
        finish(node, .measured(usage))
      } catch {
        fail(node, "the answer is no JSON: \(error)")
      }
    case .failed(let error):
      fail(node, error.description, as: error == .timedOut ? .timedOut : .failed)
    }
  }

  private func fail(_ node: String, _ reason: String, as outcome: UsageSurvey.Outcome = .failed) {
    logger.warn("the agent told no usage", ["node": node, "reason": reason])
    finish(node, outcome)
  }

  private func finish(_ node: String, _ outcome: UsageSurvey.Outcome) {
    if let fetch = fetches.removeValue(forKey: node) {
      fetch.stream.cancel()
      loop.cancel(fetch.timer)
    }
    host.take(.fetched(node: node, outcome))
  }
}
