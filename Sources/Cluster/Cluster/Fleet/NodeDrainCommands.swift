import Base
import ClusterCore
import CommandKit
import NodeAgentCore

extension Command {
  static let hostsDrain = makeNodeCommand("__drain", "Drain a node for keelson fleet.") {
    $0.drainForReboot(within: $1.duration("timeout"))
  }

  static let hostsUncordon = makeNodeCommand("__uncordon", "Undo the cordon of keelson fleet.") {
    drain, _ in drain.uncordon
  }

  private static func makeNodeCommand(
    _ name: String, _ summary: String,
    _ step: @escaping @Sendable (NodeDrain, FlagValues) -> HostStep
  ) -> Command {
    Command(name, summary: summary) {
      var flags = FlagSet.forClusterCommand("keelson hosts " + name, operands: "NAME")
      flags.declare("timeout", .duration, default: "10m", help: "maximum time to wait")
      return flags
    } runOnCluster: { values, plan, directory, loop in
      guard values.operands.count == 1, NodeStoreKeys.isValidNodeName(values.operands[0]) else {
        throw InvalidFlagError("expected the name of one node")
      }
      try plan.requireControlPlane()
      try await directory.run(step(NodeDrain(values.operands[0]), values), loop: loop)
      return 0
    }
  }
}
