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
  }

  /// The replicas of each role: one leader and one standby.
  private static let replicas = 1...2

  /// Every replica of every role, with its default port.
  static let all = Role.allCases.flatMap { role in
    replicas.map { Self(role: role, number: $0, metricsPort: defaultPort(role, $0)) }
  }

  /// The process name, such as `scheduler-1`, which is also the CN of its certificate.
  public var name: String { "\(role.rawValue)-\(number)" }

  /// Returns the first replica, with its default port.
  public static func first(_ role: Role) -> ClusterComponent {
    ClusterComponent(role: role, number: 1, metricsPort: defaultPort(role, 1))
  }

  /// Returns the preferred metrics port of a replica. The first has the Kubernetes default.
  public static func defaultPort(_ role: Role, _ number: Int) -> UInt16 {
    (role == .scheduler ? 10_259 : 10_257) + UInt16(10 * (number - 1))
  }

  public static let jsonDefaults = ClusterComponent(role: .scheduler, number: 1, metricsPort: 0)
  public static let jsonMembers: Members = [
    .required("role", \.role),
    .required("number", \.number) { replicas.contains($0) ? $0 : nil },
    .required("metricsPort", \.metricsPort),
  ]
}
