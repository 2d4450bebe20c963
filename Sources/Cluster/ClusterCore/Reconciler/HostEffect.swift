public import Base
public import EtcdAPI
public import JSON
public import Objects
public import ReconcilerKit

/// One action on a host, or one observation of it. Each is safe to repeat, and a process may be
/// killed after any of them. An observation sets the property of `HostState` that its comment
/// names.
public enum HostEffect: Sendable {
  case sleep(Duration)
  case message(HostMessage)
  case file(FileEffect)
  case process(ProcessEffect)
  case keys(KeyEffect)
  case network(NetworkEffect)
  case store(HostStoreEffect)
  case peer(PeerEffect)
  case data(DataEffect)
  case supervisor(SupervisorEffect)
  case workloads(WorkloadEffect)
  case recovery(RecoveryEffect)
}

public enum HostMessage: Sendable {
  case step(String, String)
  /// Text for standard output, with its line breaks.
  case output(String)
  /// A line for standard error.
  case notice(String)
  case log(Level, String, [(String, String)])

  public enum Level: Sendable { case info, warning, error }
}

/// A file lock. A task releases all its locks when it ends.
public enum HostLock: Hashable, Sendable {
  /// Serializes the commands that change the host.
  case command
  /// Serializes the replacement of processes.
  case replacement
  /// The shared form of `replacement`.
  case observation
  /// Protects the certificates and the files that are derived from the plan. Taking it blocks, so a
  /// task must not wait for anything while it has this lock.
  case files
  /// Serializes the commands that stop the host. It locks the directory, so it needs no write.
  case stop

  public func path(in directory: ClusterDirectory) -> String {
    switch self {
    case .command: directory.upLock
    case .replacement, .observation: directory.replacementLock
    case .files: directory.pkiLock
    case .stop: directory.path
    }
  }
}

public enum FileEffect: Sendable {
  /// Sets `files`.
  case readAll
  /// Sets `contents`.
  case read(String)
  /// Sets `contents` to nil unless a file or directory has the path.
  case checkExistence(String)
  /// Replaces a file atomically and durably, unless it has these contents.
  case write(String, Bytes)
  /// Like `write`, but always replaces the file, which notifies the supervisor.
  case replace(String, Bytes)
  case rename(String, to: String)
  case remove([String])
  case removeDurably(String)
  /// Adds the lock to `locks`, unless another task has it.
  case lock(HostLock)
  case unlock(HostLock)
  /// Creates the cluster directory, and checks its programs and its disk space.
  case prepareDirectory(isRestoring: Bool)
  /// Records that this process, the host agent, has read the host list.
  case saveSession
  /// Deletes the keys and certificates that an interrupted `init` or `join` has left.
  case deleteKeys
  /// Moves a member's data to a subdirectory.
  case moveDataAside(ClusterPlan.Member)
  /// Throws if a component would reject its configuration.
  case validate(Configuration)

  public enum Configuration: Sendable {
    case scheduler, registries
    case apiServerFiles(flags: [String])
    case settings(ClusterPlan)
  }
}

/// The requests to the store, which use `store.connection`.
public enum HostStoreEffect: Sendable {
  /// Sets `store.records`.
  case readRecords
  /// Sets `store.range`.
  case read(RangeRequest)
  /// Waits for the next events or progress notification. Sets `store.batch`.
  case watch(WatchCreateRequest)
  /// Sets `store.hasCommitted`.
  case commit(TxnRequest)
  /// Sets `store.lease` to the new lease's ID.
  case grantLease(seconds: Int64)
  /// Sets `store.leaseSeconds`.
  case readLease(Int64)
  /// Sets `store.status`. It needs no quorum.
  case readStatus
  /// Sets `store.members`.
  case readMembers
  case addMember(peerURL: String)
  case updateMember(UInt64, peerURL: String)
  case removeMember(UInt64)
  /// Sets `store.objects`.
  case readObjects([ObjectKey], below: [Bytes] = [])
  /// Like `readObjects` for whole kinds, but skips values that cannot be decoded.
  case listObjects([Kind])
  /// Writes objects unless `store.objects` is outdated. Sets `store.hasCommitted`.
  case writeObjects(WriteStep)
  /// Sets `contents` to the certificate roles.
  case readRoles
  case writeRoles(Bytes)
}

/// The requests to other processes.
public enum PeerEffect: Sendable {
  /// Calls the host agent of another host. Sets `response`.
  case call(BootstrapCall)
  /// Sets `readiness`.
  case probeAPIServer(ClusterPlan, ClusterAPIServer)
  case probeDaemon(ClusterPlan, ClusterNetwork.Daemon)
  /// Sets `readiness`, which is `unreachable` unless a server of this cluster responds.
  case probeAPIAddress(ClusterPlan, IPv4Address, path: String, timeout: Duration)
  /// Sets `reports` to the health reports of those of the hosts that respond.
  case fetchHealth(ClusterPlan, [Host])
  /// Creates the pods for a test of the pod network. Sets `network.podTest`.
  case testPodNetwork(ClusterPlan, includesOtherHosts: Bool)
  /// Sets the other candidates in the host agent's election of the API virtual IP.
  case updateElectionPeers([IPv4Address])
}

/// The effects that read, copy or delete users' data.
public enum DataEffect: Sendable {
  /// Sets `inventory`.
  case readInventory(ClusterPlan)
  case backUpBeforeUpgrade(ClusterPlan)
  /// Sends a request once, and reads the response. A failed request throws an `S3Failure`.
  case sendToS3(S3Request)
  /// Builds the data of the first plan's only member from the second plan's running store.
  case copyStore(to: ClusterPlan, from: ClusterPlan)
  /// Asks the user, unless the command was given `--yes`.
  case confirm(String, effect: String)
  /// Lists the files that `purge` would destroy, and asks the user. With `keepsImages`, images that
  /// were built or loaded count as data.
  case confirmPurge(ClusterPlan?, keepsImages: Bool = false)
  /// Deletes the files of the stopped cluster.
  case purge
  /// Builds the members' data from the archive of a restore, beside their current data.
  case stageRestoredStore(currentRevision: Int64?)
  /// Installs the archive's keys and settings.
  case installRestoredFiles
  /// Installs the archive's history and add-on data.
  case installRestoredHostData
  case installRestoredStore
  /// Continues the backup schedule of the restored cluster.
  case resumeBackups(isNewHost: Bool)
  /// Writes an add-on's files on this host, and changes none of its objects.
  case installAddOn(String, choices: [String: String])
  /// Deletes the files of a stopped add-on, except for its data.
  case removeAddOnFiles(String)
  /// Enables an add-on on this host in place of the given one.
  case takeOverAddOn(String, from: String)
  /// Copies an item of a retiring host's inventory to this host.
  case fetch(HostInventory.Item, from: Host)
  /// Sets `response` to a part of an item of this host's inventory.
  case serve(HostInventory.Item, JSONValue, to: String)
  case moveClaims([String], toNode: String)
  case evictPods(ofNode: String, timeout: Duration)
}
