import Base
import ClusterCore

typealias HostRecord = ClusterCore.Host

/// A machine with its cluster directory and its processes.
struct ModelHost {
  let name: String
  let address: IPv4Address
  var files = Files()
  var isPowered = true
  /// The machine never starts again.
  var isDestroyed = false
  /// The host's side of a network partition. Only hosts on the same side can reach each other.
  var side = 0
  var isFirewalled = false
  /// Whether the host runs a cluster that was restored as a test, which gets no API virtual IP.
  var isTrial = false
  var clockOffsetMilliseconds: Int64 = 0
  var installedVersion = 1
  /// Nil while the host is stopped.
  var processes: Processes?
  /// The response that a running `keelson join` has received.
  var admission: (host: HostRecord, credentials: Credentials)?

  /// The cluster directory. Each write is atomic and durable.
  struct Files {
    var plan: HostRecord?
    var joinSecret: Int?
    var servers = HostList()
    var history = HostMembershipHistory()
    var caBundle: ModelCABundle?
    var certificate: ModelCertificate?
    var member: MemberData?
    var memberDraft: MemberData?
    var journal: RestoreJournal?
    var preRestoreServers = PreRestoreServers()
    var conflict = RestoreConflict()
    var tableVersion = 1
    var previousVersion: Int?
    /// The version that was running during the last backup before an upgrade.
    var backedUpVersion: Int?
  }

  struct MemberData {
    let store: Int
    let id: UInt64
  }

  struct Processes {
    /// The running version of each component.
    var versions: [String: Int]
    /// Only the member is running.
    var isMemberOnly = false
    /// The member accepts no connections from other hosts.
    var isLoopbackOnly = false
    var agent = Agent()
    var started: WallTime?
  }

  /// The in-memory state of the host agent.
  struct Agent {
    var watchedStore: Int?
    var revision = 0
    var savedServers: HostList?
    var savedCABundle: ModelCABundle?
    var rotationHosts = CARotationPlan.HostRotationProgress()
  }

  /// The response to a request to join or to renew.
  struct Credentials {
    let caBundle: ModelCABundle
    let servers: HostList
    let certificate: ModelCertificate
  }

  var roles: HostRoles { files.plan?.roles ?? [] }
  var memberName: String { name + "-store" }
  var runsAgent: Bool { processes?.isMemberOnly == false }

  var components: [String] {
    (roles.contains(.store) ? ["member"] : [])
      + (roles.contains(.controlPlane) ? ["apiserver"] : []) + ["agent"]
  }

  func otherHosts(with role: HostRoles) -> [HostRecord] {
    files.servers.hosts(with: role, excluding: name)
  }

  /// Saves the CA bundle, unless the host already has a newer generation.
  mutating func save(_ caBundle: ModelCABundle) {
    if caBundle.generation >= files.caBundle?.generation ?? 0 {
      files.caBundle = caBundle
    }
  }
}
