public import Base
public import EtcdAPI
public import JSON
public import NodeAgentCore
public import ReconcilerKit

/// Everything that one task has observed. Decisions read it, and effects fill it in.
public struct HostState: Sendable {
  /// The time at which the last effect ended.
  public var clock: ClockReading
  /// The saved configuration.
  public var files: HostFiles
  public var store = Store()
  public var certificates = Certificates()
  public var network = Network()
  public var workloads = Workloads()
  public var recovery = Recovery()

  public var locks: Set<HostLock> = []
  /// Nil if the file does not exist.
  public var contents: Bytes?
  public var nonce = ""
  public var inventory = HostInventory()

  /// The running processes by name.
  public var processes: [String: HostProcess] = [:]
  /// Whether a supervisor has its lock. It may not have written its PID yet.
  public var isSupervised = false
  public var remainingProcesses: [HostProcess] = []
  public var isAlive = false
  public var killedCount = 0
  /// Nil if the node has no active request.
  public var podShutdown: (request: NodeShutdownRequest, progress: NodeShutdownRequest.Progress?)?
  public var sidecars: ClusterPlan?
  public var build: (version: String?, hasNewerStoreFormat: Bool) = (nil, false)

  public var response = JSONValue.null
  public var readiness = ProcessReadiness.ready
  /// The health reports by host name.
  public var reports: [String: HostHealth] = [:]

  /// The time until a job runs again, or nil if it waits for a trigger.
  public var delay: Duration?
  /// The changes that other jobs must react to.
  public var triggers: Set<HostTrigger> = []
  public var bug: LifecycleBug?
  /// The state that a job keeps between runs.
  var memory = HostJob.Memory()
  var outcome: (any Error)?
  /// The record that the last change of a host has stored.
  var storedHost: Host?
  /// The settings that this host may apply, or that a command has read.
  var settings: ClusterSettings?
  /// The contents and digests of the host's files among the settings, by key.
  var settingFiles: [String: (contents: Bytes, digest: String)] = [:]

  public struct Store: Sendable {
    public var connection: StoreConnection?
    public var records = ClusterRecords()
    public var range = RangeResponse()
    public var batch: (revision: Int64, events: [EtcdAPI.Event]) = (0, [])
    public var hasCommitted = false
    public var lease: Int64 = 0
    public var leaseSeconds: Int64 = 0
    public var status = StatusResponse()
    public var members: [Member] = []
    public var objects = ClusterView()
  }

  public init(_ environment: HostEnvironment, at clock: ClockReading) {
    self.clock = clock
    files = HostFiles(environment: environment)
  }

  public var directory: ClusterDirectory { files.directory }
  /// Whether a trigger or a failure preceded this run of a job.
  public var isTriggered: Bool { memory.isTriggered }
  public var system: HostSystem { files.environment.system }
  public var now: WallTime { clock.wall }
  public var records: ClusterRecords { store.records }
  /// The cluster's hosts, including those that have yet to register again after a restore.
  public var allHosts: HostList { records.allHosts(with: files.history) }
  public var supervisor: HostProcess? { processes[ProcessTable.supervisorName] }

  public func table(of plan: ClusterPlan, program: String? = nil) -> ProcessTable {
    ClusterCommandLines(plan, environment: files.environment, program: program).table
  }
}

/// The addresses and the certificate files with which a host connects to the store.
public struct StoreConnection: Hashable, Sendable {
  public var endpoints: [String]
  public let trustedCAs: String
  public let certificate: String
  public let key: String
  public var timeout = Duration.seconds(5)

  /// Uses the administrator's certificate, or the node's on a worker node.
  public init(_ plan: ClusterPlan, in directory: ClusterDirectory) {
    let leaf =
      plan.roles.isServer
      ? LeafCertificateSpec.root : .storeClientSpec(ofNode: plan.nodes[0], in: plan)
    endpoints = plan.roles.isServer ? plan.endpoints : plan.storeEndpointsForNodes(from: .loopback)
    trustedCAs = plan.caBundlePath(leaf.domain, in: directory)
    certificate = directory.certificateFile(leaf.name)
    key = directory.privateKeyFile(leaf.name)
  }
}
