/// A controller manager or scheduler process. Each has two replicas, of which one is the leader.
public struct ClusterComponent: Hashable, JSONRecord {
  public var role: Role
  /// The replica number, 1 or 2.
  public var number: Int
  /// The metrics port on 127.0.0.1.
  public var metricsPort: UInt16

  /// The subcommand that a component runs, and the organization (O) of its certificate.
  public enum Role: String, CaseIterable, JSONRepresentable {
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
  public var name: String { "\(role.rawValue)-\(number)" }

  /// Returns the first replica, with its default port.
  public static func first(_ role: Role) -> ClusterComponent {
    ClusterComponent(role: role, number: 1, metricsPort: defaultPort(role, 1))
  }

  /// Returns the preferred metrics port of replica `number`.
  public static func defaultPort(_ role: Role, _ number: Int) -> UInt16 {
    role.metricsPort + UInt16(10 * (number - 1))
  }

  public static let jsonDefaults = ClusterComponent(role: .scheduler, number: 1, metricsPort: 0)
  public static let jsonMembers: Members = [
    .required("role", \.role),
    .required("number", \.number) { (1...replicaCount).contains($0) ? $0 : nil },
    .required("metricsPort", \.metricsPort),
  ]
}
