public import AddOnBundles
public import Base
public import KeelsonReconcilerCore
public import ReconcilerKit

/// The state of a cluster as observed from one host. `ClusterHealth` evaluates it.
public struct HealthSnapshot: Sendable {
  /// The cluster's hosts, with the local host first.
  public var hosts: [ObservedHost]
  /// The members that the local host queried.
  public var members: [MemberHealth] = []
  /// The backup status of each host, or nil if it could not be read.
  public var backups: [HostBackupStatus]?
  /// Nil if the cluster has no API virtual IP, or if it was not checked.
  public var apiAddress: (address: String, responds: Bool)?
  public var omitsOtherHosts = false
  public var startCommand = "keelson up"
  /// The components that run as separate processes next to `keelson store up`, and exited or hang.
  public var failedSidecars: [Sidecar] = []
  /// The custom reconcilers, or nil if reading them has failed in a store that serves other reads.
  public var reconcilers: [ReconcilerState]? = []

  /// The PersistentVolumes, Nodes and add-on Deployments, or nil if they could not be read.
  public var objects: ClusterView?
  public var addOns: [AddOnRecord] = []
  /// The names of the hosts that are being retired.
  public var retiringHosts: [String] = []
  /// Whether CNI plugins provide the pod network, which the hosts therefore cannot test.
  public var usesCNIPlugins = false

  /// A component that the user runs as a separate process.
  public struct Sidecar: Hashable, Sendable {
    public let name: String
    /// The arguments of `keelson` that start it.
    let command: String
    /// The finding that it causes while it does not work.
    public let finding: HealthFinding.ID
    public var state = State.notRunning

    public enum State: String, Sendable {
      case running
      case notResponding = "not responding"
      case notRunning = "not running"
      /// Its process runs, but its keys in the store could not be read.
      case unknown = "in an unknown state"
    }

    public init(_ name: String, command: String, finding: HealthFinding.ID) {
      (self.name, self.command, self.finding) = (name, command, finding)
    }
  }

  public init(hosts: [ObservedHost]) {
    self.hosts = hosts
  }

}

/// One host, as seen from the local host.
public struct ObservedHost: Sendable {
  public let name: String
  public let address: String
  public let roles: HostRoles
  public var response: HealthQueryResult
  /// The host's nodes, as read from the store. Nodes that could not be read are omitted.
  public var nodes: [NodeHealth] = []
  /// The minimum amount by which the host's clock is ahead of the local clock; negative if it is
  /// behind.
  public var clockOffsetSeconds: Int64 = 0
  /// Whether the host has a store or control plane role and has not finished joining.
  public var isJoining = false
  /// Whether the kubelet API's port is unreachable too. Control plane hosts always need that port.
  public var isKubeletPortUnreachable = false

  public enum HealthQueryResult: Sendable {
    case report(HostHealth)
    /// The host is up, but nothing listens on the port.
    case refused
    /// The connection was accepted, but no valid response arrived.
    case failed(String)
    case unreachable(String)
  }

  public init(name: String, address: String, roles: HostRoles, response: HealthQueryResult) {
    self.name = name
    self.address = address
    self.roles = roles
    self.response = response
  }

  public var report: HostHealth? {
    if case .report(let report) = response { report } else { nil }
  }

  /// The Keelson version, if the host or its node agent reported one.
  var version: String? { report?.version ?? nodes.first { !$0.version.isEmpty }?.version }

  /// Sets the clock offset from the local times around the request. Network and processing delays
  /// can only reduce the result, so a slow host is never mistaken for one with a wrong clock.
  public mutating func setClockOffset(sent: WallTime, received: WallTime) {
    guard let time = report?.time else { return }
    clockOffsetSeconds = time.seconds(since: min(max(time, sent), received))
  }
}
