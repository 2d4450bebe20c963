import Base
public import EventLoop
public import Linux
public import NodeAgentCore
public import StoreClient

/// Simulates many nodes in one process for scale tests. Each hollow node runs a real `AgentCore`
/// against the real store, with in-memory containers, and all share one client. Use it only on the
/// loop's thread.
public final class HollowAgents {
  private let logger: Logger
  private let agents: [HollowAgent]
  private let port: HollowKubeletAPIServer?

  /// Each node has its own heartbeat lease. The client certificate must authorize the keys of all
  /// nodes, and the server certificate of the port must list all their names.
  public init(
    _ nodes: [HollowNode.Configuration], port portConfiguration: AgentPortConfiguration?,
    client: StoreClient, loop: EventLoop, logger: Logger
  ) throws(Errno) {
    self.logger = logger
    port =
      if let portConfiguration {
        try HollowKubeletAPIServer(portConfiguration, loop: loop, logger: logger)
      } else { nil }
    agents = nodes.map { [port] node in
      var node = node
      node.port = port.map { Int($0.address.port) }
      return HollowAgent(node, client: client, loop: loop, logger: logger)
    }
    let agentsByNode = Dictionary(uniqueKeysWithValues: zip(nodes.map(\.agent.node), agents))
    port?.usage = { agentsByNode[$0]?.host.core.usage(at: Machine.wallTime()) }
  }

  public func start() {
    for agent in agents { agent.host.enqueue(.start) }
    logger.info("hollow nodes started", ["nodes": agents.count])
  }

  /// Stops all nodes, discarding their simulated containers, and then calls `body`.
  public func stop(then body: @escaping () -> Void) {
    port?.close()
    var remaining = agents.count
    for agent in agents {
      agent.onStopped = {
        remaining -= 1
        if remaining == 0 { body() }
      }
      agent.host.enqueue(.stop)
    }
  }
}

private final class HollowAgent {
  let host: CoreHost<HollowNode>
  var onStopped: (() -> Void)?
  private let name: String
  private let caller: StoreEffectExecutor
  private let logger: Logger

  init(_ node: HollowNode.Configuration, client: StoreClient, loop: EventLoop, logger: Logger) {
    name = node.agent.node
    self.logger = logger
    let host = CoreHost(HollowNode(node), on: loop)
    self.host = host
    caller = StoreEffectExecutor(client: client, logger: logger) { host.enqueue(.store($0)) }
    host.setEffectHandler { [weak self] in self?.perform($0) }
  }

  private func perform(_ effect: HollowNode.Effect) {
    switch effect {
    case .store(let effect): caller.perform(effect)
    case .wake(let due): host.scheduleTick(at: due)
    case .log(let entry):
      logger.log(
        entry.isWarning ? .warn : .info, entry.text, pairs: [["node", name]] + entry.fields)
    // Hollow nodes do not connect to an API server.
    case .recordEvent: break
    case .stopped:
      host.close()
      caller.close()
      onStopped?()
    }
  }
}
