import Base
import EventLoop
import Linux
import NodeAgentCore
import StoreClient

/// Runs a `NodeRegistrationTracker` on the agent's event loop.
final class NodeRegistrationWatch {
  private let node: String
  private let client: StoreClient
  private let loop: EventLoop
  private let logger: Logger
  private var state = NodeRegistrationTracker.State.unregistered
  private var running: (host: CoreHost<NodeRegistrationTracker>, caller: StoreEffectExecutor)?
  var onChange: (() -> Void)?

  init(node: String, client: StoreClient, loop: EventLoop, logger: Logger) {
    (self.node, self.client, self.loop, self.logger) = (node, client, loop, logger)
  }

  /// Whether the Node exists or was deleted on purpose.
  var isRegistered: Bool { state != .unregistered }

  /// Reads the state again. Call it for each new session, because the store may have been restored.
  func restart() {
    close()
    let host = CoreHost(
      NodeRegistrationTracker(node: node, state: state, entropy: Machine.randomUInt64()), on: loop)
    let caller = StoreEffectExecutor(client: client, logger: logger) { [weak host] in
      host?.enqueue(.store($0))
    }
    host.setEffectHandler { [weak self, weak host] effect in
      switch effect {
      case .store(let effect): caller.perform(effect)
      case .changed(let state): self?.handleStateChange(state)
      case .wake(let due): host?.scheduleTick(at: due)
      }
    }
    running = (host, caller)
    host.enqueue(.start)
  }

  func close() {
    guard let (host, caller) = running.take() else { return }
    host.close()
    caller.close()
  }

  private func handleStateChange(_ newState: NodeRegistrationTracker.State) {
    state = newState
    if state == .deleted {
      logger.warn(
        "the Node was deleted; to register it again, restart the node agent, for example with "
          + "'keelson up --restart'", ["node": node])
    }
    onChange?()
  }
}
