public import Base
import EtcdAPI
public import JSON
import NodeAgentCore

/// The health that a host observes locally. The host agent serves it to the other hosts.
public struct HostHealth: Hashable, JSONRecord {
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

  public static var jsonDefaults: Self {
    var health = HostHealth(version: "", time: WallTime(milliseconds: 0), directory: "")
    (health.hasAddress, health.reachesStore, health.registration) = (false, false, .missing)
    return health
  }

  public static let jsonMembers: Members = [
    .required("version", \.version), .required("time", \.time), .optional("directory", \.directory),
    .optional("uptimeSeconds", \.uptimeSeconds) { $0.map(nonNegative) },
    .optional("hasAddress", \.hasAddress),
    .optional("hungSupervisorPID", \.hungSupervisorPID) { $0.flatMap { $0 > 0 ? $0 : nil } },
    .optional("holdsAPIAddress", \.holdsAPIAddress), .optional("reachesStore", \.reachesStore),
    .optional("registration", \.registration),
    .optional("unreadableKeys", \.unreadableKeys, check: nonNegative),
    .optional("isHistoryFailing", \.isHistoryFailing), .optional("encryptsStore", \.encryptsStore),
    .optional("otherCluster", \.otherCluster), .optional("hasTestPods", \.hasTestPods),
    .optional("isOverloaded", \.isOverloaded), .optional("problems", \.problems),
    .optional("degradations", \.degradations), .optional("inventory", \.inventory),
    .strictList("members", \.members), .strictList("components", \.components),
    .strictList("nodes", \.nodes), .strictList("disks", \.disks),
    .strictList("certificates", \.certificates),
  ]

  public struct ComponentProblem: Hashable, JSONRepresentable {
    public let component: String
    public let problem: OperationalProblem

    public init(_ problem: OperationalProblem, of component: String) {
      (self.component, self.problem) = (component, problem)
    }

    /// An unknown kind from a newer release is treated as `other`.
    public static func decode(_ json: JSONValue) -> Self? {
      func stringField(_ name: String) -> String { json[name]?.string ?? "" }
      let kind = OperationalProblem.Kind(rawValue: stringField("kind")) ?? .other
      let problem = OperationalProblem(
        kind, subject: stringField("subject"), stringField("message"), fix: stringField("fix"))
      return Self(problem, of: stringField("component"))
    }

    public var json: JSONValue {
      [
        "component": component.json, "kind": problem.kind.rawValue.json,
        "subject": problem.subject.json, "message": problem.message.json, "fix": problem.fix.json,
      ]
    }
  }

  public enum Registration: String, JSONRepresentable {
    case registered, missing, removed
  }

  public struct Component: Hashable, JSONRecord {
    public internal(set) var name: String
    public internal(set) var kind: Kind
    public var state = State.ready
    /// The reason for a state other than `ready`.
    public var detail = ""
    /// Faults that leave the rest of the component working, such as a missing route.
    public var problems: [String] = []

    public enum Kind: String, CaseIterable, JSONRepresentable {
      case member, hostAgent, apiServer, controllerManager, scheduler, nodeAgent, proxy, dns, addOn
    }

    public enum State: String, JSONRepresentable {
      case ready, notReady, notResponding, notRunning, crashLooping
    }

    /// An unknown kind from a newer release is treated as an add-on, and an unknown state as not
    /// ready.
    public static let jsonDefaults = Self(name: "", kind: .addOn, state: .notReady)
    public static let jsonMembers: Members = [
      .required("name", \.name), .optional("kind", \.kind), .optional("state", \.state),
      .optional("detail", \.detail), .strictList("problems", \.problems).ignoringErrors,
    ]
  }

  /// A file system that holds cluster data.
  public struct Disk: Hashable, JSONRecord {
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

    public static let jsonDefaults = Self(path: "", totalBytes: 0, availableBytes: 0)
    public static let jsonMembers: Members = [
      .required("path", \.path), .required("totalBytes", \.totalBytes, check: nonNegative),
      .required("availableBytes", \.availableBytes, check: nonNegative),
      .optional("lacksInodes", \.lacksInodes), .optional("failure", \.failure),
    ]

    /// Whether the store and the other components may be unable to write.
    public var isFull: Bool { availableBytes < min(totalBytes / 100, 64 << 20) }
    /// Whether the free space is below twice the default eviction threshold.
    public var isAlmostFull: Bool { availableBytes < min(totalBytes / 10, 1 << 30) }
  }

  public struct Certificate: Hashable, JSONRecord {
    private(set) var name: String
    private(set) var isCA: Bool
    private var start: WallTime?
    private var end: WallTime?

    public init(name: String, isCA: Bool, lifetime: CertificateLifetime?) {
      self.name = name
      self.isCA = isCA
      (start, end) = (lifetime?.start, lifetime?.end)
    }

    public static let jsonDefaults = Self(name: "", isCA: false, lifetime: nil)
    public static let jsonMembers: Members = [
      .required("name", \.name), .optional("isCA", \.isCA), .optional("issued", \.start),
      .optional("expires", \.end),
    ]

    /// Nil if the certificate is missing or damaged.
    var lifetime: CertificateLifetime? {
      start.flatMap { start in end.map { CertificateLifetime(start: start, end: $0) } }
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
public struct MemberHealth: Hashable, JSONRecord {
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

  public static var jsonDefaults: Self {
    var member = MemberHealth(name: "", host: "", url: "")
    member.isVoter = false
    return member
  }

  public static let jsonMembers: Members = [
    .required("name", \.name), .optional("host", \.host), .optional("url", \.url),
    .optional("id", \.id), .optional("failure", \.failure), .optional("servesReads", \.servesReads),
    .optional("isVoter", \.isVoter), .optional("isLeader", \.isLeader),
    .optional("revision", \.revision, check: nonNegative),
    .optional("sizeBytes", \.sizeBytes, check: nonNegative),
    .optional("quotaBytes", \.quotaBytes, check: nonNegative),
    .strictList("errors", \.errors).ignoringErrors,
  ]

  var isDiskStalled: Bool { errors.contains(EtcdStatus.diskStalled.text) }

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
public struct NodeHealth: Hashable, JSONRecord {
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

  public static let jsonDefaults = NodeHealth(name: "", hasHeartbeat: false)
  public static let jsonMembers: Members = [
    .required("name", \.name), .optional("hasHeartbeat", \.hasHeartbeat),
    .optional("notReady", \.notReady), .optional("isShuttingDown", \.isShuttingDown),
    .optional("containerFailure", \.containerFailure),
    .strictList("pressures", \.pressures).ignoringErrors, .optional("version", \.version),
  ]
}

private func nonNegative(_ number: Int64) -> Int64 { max(0, number) }
