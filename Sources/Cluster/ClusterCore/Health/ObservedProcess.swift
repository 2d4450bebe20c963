import Base
import NetworkModel
import NodeNetworkCore

/// One process of this host, as `keelson status` lists and evaluates it.
public struct ObservedProcess: Sendable {
  public let name: String
  public let kind: HostHealth.Component.Kind
  public let process: HostProcess?
  public var readiness = ProcessReadiness.ready
  /// The text for the table's last column, if there is more to say than whether the process runs.
  public var state: String?
  /// The faults that an API server reports.
  public var faults = (unreadableKeys: 0, isHistoryFailing: false)
  public var podSupervisors: [HostProcess] = []
  /// The faults that a proxy reports.
  private var problems: [String] = []

  /// A process is crash looping if it has at least `restarts` and has run for less than `seconds`.
  private static let crashLoop: (restarts: Int64, seconds: Int64) = (5, 10)

  public init(
    _ name: String, _ kind: HostHealth.Component.Kind, _ process: HostProcess?, state: String? = nil
  ) {
    (self.name, self.kind, self.process, self.state) = (name, kind, process, state)
  }

  public init(_ member: MemberHealth, _ process: HostProcess?) {
    self.init(member.name, .member, process)
    var role = !member.servesReads ? "no quorum" : member.isLeader ? "leader" : "follower"
    if member.isDiskStalled { role = "disk not responding" }
    state = "\(member.isVoter ? role : "learner"), \(member.url), revision \(member.revision)"
    guard let failure = member.failure else { return }
    readiness = .unreachable(failure)
    state = "\(readiness.text); see logs/\(name).log"
  }

  /// `elections` is nil if the store could not be read.
  public init(
    _ component: ClusterComponent, _ process: HostProcess?, liveness: ProcessReadiness,
    elections: LeaderElections?
  ) {
    self.init(
      component.name, component.role == .scheduler ? .scheduler : .controllerManager, process)
    readiness = liveness
    guard let process else { return }
    let led = elections?.reconcilersLedBy(component, process)
    state = led.map(LeaderElections.leadershipText) ?? "store not reachable"
    guard elections?.isCandidate(component, process) == false else { return }
    state = "not in leader election"
    if liveness == .ready { readiness = .notReady("not in leader election") }
  }

  public init(
    _ daemon: ClusterNetwork.Daemon, in network: ClusterNetwork, _ process: HostProcess?,
    readiness: ProcessReadiness, nodes: [String: StoredNode]
  ) {
    let site = network.networkNamespaces.first { $0.proxy.name == daemon.name }
    self.init(daemon.name, site == nil ? .dns : .proxy, process, state: readiness.text)
    let report = site.flatMap { nodes[$0.nodes[0]]?.proxyReport }
    self.readiness = report?.failure.map { .notReady($0) } ?? readiness
    guard let report else { return }
    problems = report.problems
    let times = report.repairs == 1 ? "once" : "\(report.repairs) times"
    let drift = report.lastDrift.map { "drift repaired \(times), last at \($0.time.rfc3339)" }
    let details = [readiness.text, report.mode, drift ?? "no drift", report.failure]
    state = (details.compactMap(\.self) + problems).joined(separator: ", ")
  }

  public var rows: [[String]] {
    let label = (kind == .member ? "member " : kind == .nodeAgent ? "agent " : "") + name
    let row = Self.row(label, process, state)
    guard !podSupervisors.isEmpty else { return [row] }
    let memory = formatMebibytes(podSupervisors.reduce(0) { $0 + $1.residentBytes })
    return [row, ["  pod supervisors", "\(podSupervisors.count)", memory, ""]]
  }

  /// Without a `state`, the row says whether the process runs.
  public static func row(_ label: String, _ process: HostProcess?, _ state: String?) -> [String] {
    guard let process else { return [label, "-", "-", state ?? "not running"] }
    return [label, "\(process.pid)", formatMebibytes(process.residentBytes), state ?? "running"]
  }

  public func health(restarts: Int64) -> HostHealth.Component {
    var health = HostHealth.Component(name: name, kind: kind, problems: problems)
    let isNew = process?.ageSeconds ?? 0 < Self.crashLoop.seconds
    switch readiness {
    case _ where isNew && restarts >= Self.crashLoop.restarts:
      (health.state, health.detail) = (.crashLooping, "\(restarts) restarts")
    case _ where process == nil: health.state = .notRunning
    case .ready: break
    case .notReady(let body):
      let failedChecks = body.split(byte: "\n").filter { !$0.hasPrefix("[+]") }
      (health.state, health.detail) = (.notReady, failedChecks.joined(separator: "; "))
    case .unreachable(let reason): (health.state, health.detail) = (.notResponding, reason)
    }
    return health
  }
}
