import Base
import ClusterCore
public import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

extension Command {
  public static let agent = Command(
    "agent", summary: "Run the node agent, which runs the pods of one node."
  ) {
    AgentFlags.declared
  } runWithValues: { values in
    values.integer("hollow") > 0 ? runHollowAgents(values) : runAgent(values)
  }
}

private func runAgent(_ values: FlagValues) -> Int32 {
  let logger = Logger("agent")
  return runDaemon("agent") {
    let loop = try EventLoop()
    try loop.respondToLivenessProbes()
    let shutdown = GracefulShutdown(loop: loop) { logger.info("shutting down; pods keep running") }
    var onChildSignal: (() -> Void)?
    // Set this up before any other thread starts, so that no other thread receives the signals.
    let signals = try SignalSource([.child, .terminate, .interrupt], loop: loop) { signal in
      if signal == .child { onChildSignal?() } else { shutdown.begin() }
    }
    Signal.pipe.ignore()
    // Every forwarded connection takes a descriptor, and containers inherit the limit.
    try Machine.raiseOpenFilesLimit()
    var configuration = try AgentFlags(values: values).configuration()
    let directory = NodeDirectory(configuration.directory)
    configuration.runtime = try values.runtime() ?? directory.readRuntimeClass()
    let client = try values.storeClient(loop: loop)
    let agent = try NodeAgent(configuration, client: client, loop: loop, logger: logger)
    // Save the runtime only now, because creating the agent has locked the directory.
    try directory.saveRuntime(configuration.runtime)
    onChildSignal = agent.handleChildSignal
    shutdown.stop = agent.stop
    try agent.start()
    loop.run()
    signals.close()
  }
}

/// Runs the simulated nodes `hollow-1` ... `hollow-<N>`, each with its own random seed.
private func runHollowAgents(_ values: FlagValues) -> Int32 {
  runDaemon("agent") {
    let prefix = values.text("node-prefix")
    guard NodeStoreKeys.isValidNodeName(prefix + "1") else {
      throw InvalidFlagError(
        "--node-prefix: expected a prefix such as hollow- (lowercase letters, digits, '-' and '.')")
    }
    var seeds = PRNG(seed: UInt64(bitPattern: values.integer("seed")))
    let nodes = try (1...values.integer("hollow")).map { number in
      var node = HollowNode.Configuration(node: "\(prefix)\(number)", seed: seeds.next())
      node.address = AgentFlags(values: values).address
      node.agent.leaseSeconds = try AgentFlags(values: values).leaseSeconds()
      return node
    }
    let loop = try EventLoop()
    let logger = Logger("hollow-agents")
    let shutdown = GracefulShutdown(loop: loop) {
      logger.info("shutting down; simulated pods stop too")
    }
    let signals = try loop.handleTermination { shutdown.begin() }
    // Each API server keeps a connection for each node.
    try Machine.raiseOpenFilesLimit()
    let client = try values.storeClient(loop: loop)
    let agents = try HollowAgents(
      nodes, port: try AgentFlags(values: values).agentPort(), client: client, loop: loop,
      logger: logger)
    shutdown.stop = agents.stop
    agents.start()
    loop.run()
    signals.close()
  }
}
