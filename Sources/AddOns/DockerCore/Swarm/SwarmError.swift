/// An error of a Swarm command. Where Docker has the same error, the message is Docker's.
public enum SwarmError: Error, Hashable, Sendable, CustomStringConvertible {
  case notFound(noun: String, name: String)
  case ambiguous(noun: String, prefix: String)
  case exists(noun: String, name: String)
  case nameCollision(noun: String, name: String, other: String)
  case invalid(what: String, value: String, expected: String)
  case inUse(noun: String, name: String, services: [String])
  case portInUse(Int, by: String)
  case foreignNamespace(String)
  case nodeIsUp(String)
  case noNodeForVolume(service: String)
  case modeChange(service: String)
  case noPreviousSpec(service: String)
  case unreadableRecord(workload: String)
  case updateFailed(task: String, reason: String, isRolledBack: Bool)
  case reverted(service: String)
  case notConverged(service: String)

  public var description: String {
    switch self {
    case .notFound(let noun, let name): "no such \(noun): \(name)"
    case .ambiguous(let noun, let prefix): "\(noun) \(prefix) is ambiguous; use a longer ID prefix"
    case .exists(let noun, let name): "\(noun) \(name) already exists"
    case .nameCollision(let noun, let name, let other):
      "\(noun) \(name) would have the same Kubernetes name as \(other); choose another name"
    case .invalid(let what, let value, let expected):
      "invalid \(what) \"\(value)\": expected \(expected)"
    case .inUse(let noun, let name, let services):
      "\(noun) '\(name)' is in use by the following services: \(services.joined(separator: ", "))"
    case .portInUse(let port, let user): "port '\(port)' is already in use by \(user)"
    case .foreignNamespace(let name):
      "namespace \(name) is already used for another purpose; delete it or rename the stack"
    case .nodeIsUp(let name):
      "node \(name) is not down and can't be removed: run `keelson reset` on its host"
    case .noNodeForVolume(let service):
      "cannot place the volumes of \(service): no active node satisfies its placement constraints"
    case .modeChange(let service):
      "service mode change is not allowed: remove service \(service) first"
    case .noPreviousSpec(let service): "service \(service) does not have a previous spec"
    case .unreadableRecord(let workload):
      "cannot read \(workload): it was edited, or created by a newer Keelson version; "
        + "upgrade Keelson or delete the object with kubectl"
    case .updateFailed(let task, let reason, let isRolledBack):
      "update \(isRolledBack ? "rolled back" : "paused") due to failure of task \(task): \(reason)"
    case .reverted(let service): "the update of \(service) made no progress and was rolled back"
    case .notConverged(let service):
      "service \(service) has not converged yet; the rollout continues in the background; "
        + "run `keelson service ps \(service)` to check its tasks"
    }
  }
}
