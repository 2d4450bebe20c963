import Base
import ClusterCore
import CommandKit
import Daemons

extension ClusterOptions {
  /// The agent flags that `up`, `down`, `status` and `image` depend on.
  private static let reservedAgentFlags = [
    "node", "dir", "hollow", "runtime", "image-dir", "pod-cidr", "cluster-cidr", "service-cidr",
    "overlay", "policy", "pod-manifest-path",
  ]

  /// Validates the flags now, because a node agent that rejects them would restart in a loop.
  static func validatedAgentFlags(_ flags: [String]) throws -> [String] {
    let values = try InvalidFlagError.withContext("--agent-flag") {
      try AgentFlags.declared.parse(flags)
    }
    if let name = reservedAgentFlags.first(where: values.isGiven) {
      throw InvalidFlagError(
        "--agent-flag: --\(name) is managed by keelson up and cannot be overridden")
    }
    let agent = AgentFlags(values: values)
    _ = try (agent.restartBackoff(), agent.networkSettings(), agent.evictionSettings())
    _ = try (agent.leaseSeconds(), agent.credentialProviders(), values.isOn("host-processes"))
    _ = try (agent.podLogsDirectory(), agent.logRotation(), values.tlsPolicy())
    try agent.validateNodeFlags()
    return flags
  }
}
