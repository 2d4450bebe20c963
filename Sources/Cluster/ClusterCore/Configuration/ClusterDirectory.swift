import Base

/// The cluster directory (`--dir`), which holds all of a cluster's state on this host.
///
///     cluster.json             the requested settings and the assigned ports
///     servers.json             the store and control plane hosts of a multi-host cluster
///     certificate-roles.json   the access rules for store keys
///     client.json              the store's endpoints and a client certificate
///     kubeconfig               the API servers and a client certificate, for kubectl
///     pki/                     a CA for each trust domain, and the certificates that they signed
///     store/<member>/          data of the members
///     nodes/<node>/            the agents' pods and static pod manifests
///     history/<API server>/    the cluster history
///     images/                  the images of all nodes
///     registries.yaml          mirrors and credentials of registries, if the user writes it
///     addons/<name>/           the settings and the data of an add-on
///     run/                     processes.json, PID files, and the nodes' network namespaces
///     previous/                the program and the command lines before the last upgrade
///     logs/<process>.log
///
/// A purge deletes only the paths that `ClusterLayout` knows, so add new files there too.
public struct ClusterDirectory: Hashable, Sendable {
  public let path: String

  /// `resolvedPath` is absolute and has no symbolic links.
  public init(resolvedPath: String) {
    path = resolvedPath
  }

  public var clusterFile: String { path + "/cluster.json" }
  public var serversFile: String { path + "/servers.json" }
  /// A file that exists if `keelson reset` retained data. Only then may `reset --purge` delete it.
  public var resetMarker: String { path + "/kept-by-reset" }
  public var previous: String { path + "/previous" }
  public var previousProgram: String { previous + "/keelson" }
  public var previousTableFile: String { previous + "/processes.json" }
  /// The file that identifies the executable that replaces the previous version.
  public var successorFile: String { previous + "/successor" }
  public var sharedCAsFile: String { pki + "/authorities.json" }
  public var hostHistoryFile: String { pki + "/host-history.json" }
  public var clusterKey: String { privateKeyFile("cluster") }
  public var rolesFile: String { path + "/certificate-roles.json" }
  public var clientFile: String { path + "/client.json" }
  public var kubeconfig: String { path + "/kubeconfig" }
  public var images: String { path + "/images" }
  public var history: String { path + "/history" }
  public var addOns: String { path + "/addons" }
  public var registriesFile: String { path + "/registries.yaml" }
  public var schedulerFile: String { path + "/scheduler.yaml" }
  public var pki: String { path + "/pki" }
  public var logs: String { path + "/logs" }
  public var run: String { path + "/run" }
  public var processesFile: String { run + "/processes.json" }
  public var superviseLock: String { run + "/supervise.lock" }
  public var upLock: String { run + "/up.lock" }
  public var pkiLock: String { run + "/pki.lock" }
  /// The file that identifies the host agent's process once it has read the host list.
  public var hostAgentSession: String { run + "/keeper.session" }
  /// A file that exists once the store of a single-host cluster has had data.
  public var storeMarker: String { run + "/store-created" }
  public var reserveFile: String { run + "/reserved-space" }
  public var joinSecret: String { run + "/join.secret" }
  public var replacementLock: String { run + "/replacement.lock" }
  /// The default directory for automatic backups.
  public var backups: String { path + "/backups" }
  /// The CA that a joining host has verified against its token.
  public var pinnedCAFile: String { run + "/pinned-ca.crt" }
  public var sidecarsFile: String { run + "/sidecars.json" }
  public var appliedSettingsFile: String { pki + "/applied-settings.json" }
  public var restoreJournalFile: String { run + "/restore.json" }
  public var restoreConflictFile: String { run + "/restore-conflict.json" }
  public var preRestoreServersFile: String { run + "/replaced-servers.json" }
  /// The file that records which version last ran on this host.
  public var versionFile: String { run + "/version" }
  /// The file that records when the last join token expires. Until then, a control plane host's
  /// firewall accepts connections to the bootstrap server from any address.
  public var joinTokenExpiryFile: String { run + "/join-token-expiry" }
  public var proxyEnvironmentFile: String { run + "/proxy-environment" }
  /// Replacing this file resets every process's backoff and crash count.
  public var backoffResetFile: String { run + "/backoff-reset" }
  /// Replacing this file makes the supervisor check the backup schedule at once.
  public var backupTriggerFile: String { run + "/backup-settings-changed" }
  /// The file that records that this host has had a cluster. It is next to the cluster directory,
  /// so that it survives a reset and the loss of that directory's disk.
  public var clusterCreatedMarker: String { path + ".used" }

  public func dataPath(of member: String) -> String { "\(path)/store/\(member)" }
  public func nodePath(_ name: String) -> String { "\(path)/nodes/\(name)" }
  /// The file that identifies the node agent's process while it has a session with the store.
  public func sessionFile(of node: String) -> String { nodePath(node) + "/session" }
  public func logFile(of process: String) -> String { "\(logs)/\(process).log" }
  /// The PID file of a process, which holds its PID, start time and boot ID.
  public func pidFile(of process: String) -> String { "\(run)/\(process).pid" }
  /// The PID file of the old process that is handing its sockets over to this one.
  public func predecessorPIDFile(of process: String) -> String { "\(run)/\(process).old-pid" }
  /// The file that marks the process's next exit as requested, so that the supervisor restarts it
  /// without backoff.
  public func restartMarker(of process: String) -> String { "\(run)/\(process).dismissed" }

  /// The file at which a node's own network namespace is pinned.
  public func networkNamespaceFile(of node: String) -> String { "\(run)/\(node).net" }
  /// The file at which the host's network namespace is pinned, for the processes of additional
  /// nodes.
  public var hostNamespace: String { networkNamespaceFile(of: "host") }

  /// The file that records the leader election lease of a component.
  public func leaseFile(of component: String) -> String { "\(run)/\(component).lease" }

  /// The path of a certificate by name, such as `clients/root`.
  public func certificateFile(_ name: String) -> String { "\(pki)/\(name).crt" }
  public func privateKeyFile(_ name: String) -> String { "\(pki)/\(name).key" }
  public func publicKeyFile(_ name: String) -> String { "\(pki)/\(name).pub" }
}
