public import Base
import EtcdAPI
import NodeAgentCore

/// The health that a host observes locally. The host agent serves it to the other hosts.
public struct HostHealth: Hashable, Sendable {
  public var version: String
  /// The host's clock at the end of the observation.
  public var time: WallTime
  public var directory: String
  /// The time since the cluster supervisor started, or nil if it is not running.
  public var uptimeSeconds: Int64?
  public var hungSupervisorPID: Int64?
  /// Whether an interface has the address that the host joined with.
  public var hasAddress = true
  public var encryptsStore = false
  public var holdsAPIAddress = false
  /// Whether a linearizable read from the store succeeded.
  public var reachesStore = true
  public var registration = Registration.registered
  /// A host of a second running cluster with the same keys, which a restore has created.
  public var otherCluster: IPv4Address?
  /// The restored host that replaced this one. A replaced host is stopped, so the JSON omits this.
  public var replacedBy: IPv4Address?
  /// The number of keys that the API server cannot decode.
  public var unreadableKeys: Int64 = 0
  public var isHistoryFailing = false
  /// Whether the host has the test pods that other hosts connect to.
  public var hasTestPods = false
  /// Whether the host's CPUs are so busy that its processes may respond late.
  public var isOverloaded = false
  public var problems: [ComponentProblem] = []
  public var members: [MemberHealth] = []
  public var components: [Component] = []
  public var nodes: [NodeHealth] = []
  public var disks: [Disk] = []
  public var certificates: [Certificate] = []
  public var degradations: [Degradation] = []
  /// Nil if the host could not list its data.
  public var inventory: HostInventory?

  public init(version: String, time: WallTime, directory: String) {
    self.version = version
    self.time = time
    self.directory = directory
  }

  public struct ComponentProblem: Hashable, Sendable {
    public let component: String
    public let problem: OperationalProblem

    public init(_ problem: OperationalProblem, of component: String) {
      (self.component, self.problem) = (component, problem)
    }
  }

  public enum Registration: String, JSONRepresentable {
    case registered, missing, removed
  }

  public struct Component: Hashable, Sendable {
    public internal(set) var name: String
    public internal(set) var kind: Kind
    public var state: State
    /// The reason for a state other than `ready`.
    public var detail: String
    /// Faults that leave the rest of the component working, such as a missing route.
    public var problems: [String] = []

    public enum Kind: String, CaseIterable, JSONRepresentable {
      case member, hostAgent, apiServer, controllerManager, scheduler, nodeAgent, proxy, dns, addOn
    }

    public enum State: String, JSONRepresentable {
      case ready, notReady, notResponding, notRunning, crashLooping
    }

    public init(name: String, kind: Kind, state: State = .ready, detail: String = "") {
      self.name = name
      self.kind = kind
      self.state = state
      self.detail = detail
    }
  }

  /// A file system that holds cluster data.
  public struct Disk: Hashable, Sendable {
    public internal(set) var path: String
    public internal(set) var totalBytes: Int64
    public internal(set) var availableBytes: Int64
    public var lacksInodes = false
    /// The reason why the file system rejects all writes.
    public var failure: String?

    public init(path: String, totalBytes: Int64, availableBytes: Int64) {
      self.path = path
      self.totalBytes = totalBytes
      self.availableBytes = availableBytes
    }

    /// Whether the store and the other components may be unable to write.
    public var isFull: Bool { availableBytes < min(totalBytes / 100, 64 << 20) }
    /// Whether the free space is below twice the default eviction threshold.
    public var isAlmostFull: Bool { availableBytes < min(totalBytes / 10, 1 << 30) }
  }

  public struct Certificate: Hashable, Sendable {
    public let name: String
    public let isCA: Bool
    /// Nil if the certificate is missing or damaged.
    public let lifetime: CertificateLifetime?

    public init(name: String, isCA: Bool, lifetime: CertificateLifetime?) {
      self.name = name
      self.isCA = isCA
      self.lifetime = lifetime
    }
  }

  /// Something that works with less protection or fewer features than it should.
  public struct Degradation: Hashable, JSONRecord {
    public var message = ""
    public var fix = ""
    /// Whether an administrator must act.
    public var isFault = false

    public static let jsonDefaults = Degradation()
    public static let jsonMembers: Members = [
      .required("message", \.message), .required("fix", \.fix), .required("isFault", \.isFault),
    ]
  }

  /// `runningAsRoot` describes the components that have not dropped their privileges.
  public mutating func setDegradations(
    of plan: ClusterPlan, runningAsRoot: (text: String, fix: String)?
  ) {
    degradations = runningAsRoot.map { [Degradation(message: $0.text, fix: $0.fix)] } ?? []
    guard !plan.network.isOn, !plan.nodes.isEmpty, plan.nodeSettings.runtime == .containers,
      plan.network.hostNodeCount != nil
    else { return }
    degradations.append(
      Degradation(
        message: "the cluster network is missing, so Services and DNS do not work",
        fix: "run 'keelson doctor', then 'keelson down' and 'keelson up'", isFault: true))
  }
}

/// The state of one store member, as the member itself reports it.
public struct MemberHealth: Hashable, Sendable {
  public internal(set) var name: String
  public internal(set) var host: String
  public internal(set) var url: String
  /// Why the status request failed, or nil if the member responded.
  public var failure: String?
  /// Whether a linearizable read succeeded, which proves that the member is part of a quorum.
  public var servesReads = false
  public var isVoter = true
  public var isLeader = false
  /// The member ID in hexadecimal.
  public var id = ""
  public var revision: Int64 = 0
  public var sizeBytes: Int64 = 0
  public var quotaBytes: Int64 = 0
  /// The `errors` of the status response. An alarm has the form "memberID:7 alarm:NOSPACE ".
  public var errors: [String] = []

  /// The failure of a member that accepted the connection but did not respond in time.
  public static let slowResponse = "request timed out"

  public init(name: String, host: String, url: String) {
    self.name = name
    self.host = host
    self.url = url
  }

  public var isDiskStalled: Bool { errors.contains(EtcdStatus.diskStalled.text) }

  /// The alarms that the member knows, each with the hexadecimal ID of the affected member.
  var alarms: [(name: String, member: String)] {
    errors.compactMap { error in
      let fields = error.split(byte: " ").map(String.init)
      guard let alarm = fields.last?.removingPrefix("alarm:") else { return nil }
      let member = fields.first?.removingPrefix("memberID:").flatMap { UInt64($0) } ?? 0
      return (String(alarm), String(member, radix: 16))
    }
  }
}

/// The state of one node, as its agent last wrote it to the store.
public struct NodeHealth: Hashable, Sendable {
  public internal(set) var name: String
  public var hasHeartbeat: Bool
  public var notReady: String?
  /// Whether the node's pods were stopped for a shutdown.
  public var isShuttingDown = false
  /// The reason why containers cannot start, on a node whose runtime is `containers`.
  public var containerFailure: String?
  /// The pressure conditions that are true, such as `DiskPressure`.
  public var pressures: [String] = []
  /// The agent's Keelson version, or "" if it has not reported one.
  public var version = ""

  public init(name: String, hasHeartbeat: Bool) {
    self.name = name
    self.hasHeartbeat = hasHeartbeat
  }
}
