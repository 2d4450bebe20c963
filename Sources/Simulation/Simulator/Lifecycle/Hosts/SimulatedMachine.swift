import Base
import ClusterCore

typealias HostRecord = ClusterCore.Host

/// A machine with its disk and its processes.
struct SimulatedMachine {
  let name: String
  let address: IPv4Address
  var isPowered = true
  /// The machine never starts again.
  var isDestroyed = false
  /// The host's side of a network partition. Only hosts on the same side can reach each other.
  var side = 0
  var isFirewalled = false
  /// Whether the host runs a cluster that was restored as a test, which gets no API virtual IP.
  var isTrial = false
  var isDiskFull = false
  var clockOffsetMilliseconds: Int64 = 0
  var disk = Disk()
  /// The running processes by name, with the supervisor.
  var processes: [String: Process] = [:]
  /// The task that has each lock.
  var locks: [HostLock: Int] = [:]
  var agent: HostCore?
  var agentWake: Instant?
  /// The problems that the host agent's jobs report.
  var problems: [String: [OperationalProblem]] = [:]

  /// Each write is atomic and durable.
  struct Disk {
    private(set) var files: [String: Bytes] = [:]
    /// The decoded files, which are kept up to date because decoding dominates a run's time.
    private(set) var decoded = SimulatedMachine.decode([:], hasData: false, build: 1)
    private(set) var table = ProcessTable(rows: [], program: nil)
    var member: MemberData? { didSet { decodeAgain() } }
    var stagedMember: MemberData?
    var authorities: SharedCAs?
    var certificate: SimulatedCertificate?
    var inventory: [HostInventory.Item] = []
    var previousBuild: Int?
    /// The version that was running during the last backup before an upgrade.
    var backedUpBuild: Int?
    /// The version of the installed executable.
    var build = 1 { didSet { decodeAgain() } }

    mutating func set(_ path: String, to contents: Bytes?) {
      guard files.updateOrRemove(contents, forKey: path) != contents else { return }
      guard path == SimulatedMachine.directory.processesFile else { return decodeAgain() }
      table =
        (try? contents.map { try ProcessTable(decoding: $0) })
        ?? ProcessTable(rows: [], program: nil)
    }

    private mutating func decodeAgain() {
      decoded = SimulatedMachine.decode(files, hasData: member != nil, build: build)
    }
  }

  struct MemberData {
    let store: Int
    let id: UInt64
  }

  struct Process {
    var identity: HostProcess
    let build: Int
    let started: Instant
  }

  static let directory = ClusterDirectory(resolvedPath: "/k")
  static let executable = "/keelson"

  static func system(build: Int) -> HostSystem {
    var system = HostSystem(
      executable: executable, isRoot: false, process: HostProcess(pid: 0, startTicks: 0))
    system.version = "\(build)"
    return system
  }

  private static func decode(_ files: [String: Bytes], hasData: Bool, build: Int) -> HostFiles {
    do {
      return try HostFiles(
        in: directory, system: system(build: build), read: { files[$0] }, hasData: { _ in hasData })
    } catch {
      preconditionFailure("the core has written a file that it cannot read: \(error)")
    }
  }

  var files: HostFiles { disk.decoded }
  var record: HostRecord? { files.plan?.membership?.host }
  var roles: HostRoles { record?.roles ?? [] }
  var memberName: String { name + "-store" }
  var runsAgent: Bool { agent != nil }
  var isSupervised: Bool { processes[ProcessTable.supervisorName] != nil }
  var servers: HostList { files.plan?.membership?.servers ?? HostList() }

  /// Returns the value of a flag of the running member.
  func memberFlag(_ name: String) -> String? {
    processes[memberName]?.identity.arguments.drop { $0 != name }.dropFirst().first
  }
}

extension Dictionary {
  /// Returns the old value.
  fileprivate mutating func updateOrRemove(_ value: Value?, forKey key: Key) -> Value? {
    exchange(&self[key], with: value)
  }
}
