import ClusterCore

/// A controller manager or scheduler process. Each has two replicas, of which one is the leader.
struct ClusterComponent: Hashable, JSONRecord {
  var role: Role
  /// The replica number, 1 or 2.
  var number: Int
  /// The metrics port on 127.0.0.1.
  var metricsPort: UInt16

  /// The subcommand that a component runs, and the organization (O) of its certificate.
  enum Role: String, CaseIterable, JSONRepresentable {
    case controllerManager = "controller-manager"
    case scheduler

    /// The Kubernetes default port of the role.
    fileprivate var metricsPort: UInt16 {
      switch self {
      case .controllerManager: 10_257
      case .scheduler: 10_259
      }
    }
  }

  /// The number of replicas of each role: one leader and one standby.
  static let replicaCount = 2

  /// The process name, such as `scheduler-1`, which is also the CN of its certificate.
  var name: String { "\(role.rawValue)-\(number)" }

  /// Returns the preferred metrics port of replica `number`.
  static func defaultPort(_ role: Role, _ number: Int) -> UInt16 {
    role.metricsPort + UInt16(10 * (number - 1))
  }

  static let jsonDefaults = ClusterComponent(role: .scheduler, number: 1, metricsPort: 0)
  static let jsonMembers: Members = [
    .required("role", \.role),
    .required("number", \.number) { (1...replicaCount).contains($0) ? $0 : nil },
    .required("metricsPort", \.metricsPort),
  ]
}
