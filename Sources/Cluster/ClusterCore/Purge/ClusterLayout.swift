import Base

/// Decides which paths in a cluster directory belong to the cluster.
///
/// A cluster owns the files that Keelson writes for the members, nodes and add-ons in its records.
/// No cluster is created where such a path exists, so none of them can be an older file of a user.
/// The package's `postrm` has the same rules, because it runs without the program.
public struct ClusterLayout: Sendable {
  public enum Kind: Hashable, Sendable {
    /// A directory that may also contain other files, and may be a link or a mount point.
    case directory
    /// A file or tree that is useless without the cluster.
    case state
    /// The data of a claim, or of a deleted claim that can still be recovered.
    case volume
    /// The data of an add-on, or an image that may exist nowhere else.
    case otherData
    case backup
    case backupKey
    case foreign
  }

  private let members: Set<String>
  private let nodes: Set<String>
  private let addOns: Set<String>
  private let backups: [BackupSeries]

  /// The files that backups need in order to be restored. They outlive the cluster, because its
  /// backups may be anywhere.
  public static let backupKeys = ["pki/backup.key", "pki/store-encryption.key"]

  public init(
    members: Set<String>, nodes: Set<String>, addOns: Set<String>, backups: [BackupSeries]
  ) {
    (self.members, self.nodes, self.addOns, self.backups) = (members, nodes, addOns, backups)
  }

  /// Classifies a path that is relative to the cluster directory, and whose parent is a
  /// `.directory`.
  public func kind(of path: String) -> Kind {
    if Self.backupKeys.contains(path) { return .backupKey }
    let parts = path.split(byte: "/").map(String.init)
    guard let last = parts.last, last != "lost+found" else { return .foreign }
    // `Files.replace` writes NAME.new first.
    let name = last.removingSuffix(".new") ?? last
    switch (parts[0], parts.count) {
    case (_, 1):
      return Self.directories.contains(last) ? .directory : .owned(if: Self.files.contains(name))
    case ("store", 2): return members.contains(last) ? .directory : .foreign
    case ("store", _): return .state
    case ("nodes", _): return kind(inNodes: parts)
    case ("addons", 2): return addOns.contains(last) ? .directory : .foreign
    case ("addons", 3): return last == "data" ? .directory : .state
    case ("addons", _): return .otherData
    case ("pki", _): return kind(inPKI: parts, name: name)
    case ("backups", _):
      if last == ".incoming" { return .state }
      // An incomplete file is named `NAME.RANDOM.partial` or `NAME.partial`.
      let stem = last.removingSuffix(".partial")
      let random = stem?.split(atLast: ".").flatMap {
        Hex.decode(String($0.after))?.count == 4 ? $0 : nil
      }
      let complete = random.map { String($0.before) } ?? stem ?? last
      // A host also has the backups of the hosts that were retired.
      return backups.contains { $0.hostAndTime(of: complete) != nil } ? .backup : .foreign
    case ("logs", _): return .owned(if: name == "audit" || isProcessFile(name, [".log", ".log.1"]))
    case ("run", _): return .owned(if: isRunFile(name))
    case ("images", _): return .owned(if: Self.imageFiles.contains(name))
    case ("previous", _): return .owned(if: Self.previousFiles.contains(name))
    case ("history", _):
      return .owned(if: Self.isNumbered(last.removingSuffix(".restoring") ?? last, "apiserver-"))
    default: return .foreign
    }
  }

  private func kind(inNodes parts: [String]) -> Kind {
    guard parts.count > 2 else { return .directory }
    let name = parts[parts.count - 1]
    switch (parts[2], parts.count) {
    case ("volumes", 3), ("manifests", 3): return .directory
    case ("volumes", _):
      if name == ".deleted" { return .directory }
      return name.hasPrefix(bytes: "pvc-") ? .volume : .owned(if: name.hasPrefix(bytes: ".pvc-"))
    case ("manifests", _): return .owned(if: isProcessFile(name, [".yaml", ".yaml.new"]))
    case ("seccomp", _): return .foreign
    default: return .owned(if: nodes.contains(parts[1]))
    }
  }

  private func kind(inPKI parts: [String], name: String) -> Kind {
    guard parts.count == 2 else {
      if parts[1] == "addons" { return .owned(if: addOns.contains(name)) }
      return .owned(if: name.hasSuffix(bytes: ".crt") || name.hasSuffix(bytes: ".key"))
    }
    if Self.pkiDirectories.contains(parts[1]) { return .directory }
    let stem = [".crt", ".key", ".denied.json"].compactMap(name.removingSuffix).first ?? ""
    return .owned(
      if: Self.pkiFiles.contains(name)
        || Self.authorities.contains(stem.removingSuffix("-next") ?? stem))
  }

  private func isRunFile(_ name: String) -> Bool {
    Self.runFiles.contains(name) || Self.isNumbered(name, "draft-")
      || Self.isNumbered(name, "network-check-")
      || isProcessFile(
        name,
        [
          ".pid", ".old-pid", ".dismissed", ".crashes", ".paused", ".lease", ".lease.crashes",
          ".net",
        ])
  }

  private func isProcessFile(_ name: String, _ suffixes: [String]) -> Bool {
    suffixes.compactMap(name.removingSuffix).contains(where: isProcess)
  }

  private func isProcess(_ process: String) -> Bool {
    let node = process.removingSuffix("-proxy") ?? process.removingSuffix("-dns") ?? process
    return members.contains(process) || nodes.contains(process) || nodes.contains(node)
      || process.removingPrefix("addon-").map(addOns.contains) == true
      || ["supervise", "keeper", "controller-manager", "scheduler"].contains(process)
      || ["apiserver-", "controller-manager-", "scheduler-"].contains {
        Self.isNumbered(process, $0)
      }
  }

  private static func isNumbered(_ name: String, _ prefix: String) -> Bool {
    name.removingPrefix(prefix).flatMap { UInt($0) } != nil
  }

  private static let directories: Set = [
    "addons", "backups", "history", "images", "logs", "nodes", "pki", "previous", "run", "store",
  ]
  private static let files: Set = [
    "certificate-roles.json", "client.json", "cluster.json", "kept-by-reset", "kubeconfig",
    "registries.yaml", "scheduler.yaml", "servers.json",
  ]
  private static let imageFiles: Set = [
    "blobs", "catalog.json", "catalog.json.spare", "directories", "holds", "layers", "lock",
    "metadata", "partial", "work",
  ]
  private static let previousFiles: Set = ["keelson", "processes.json", "successor"]
  private static let pkiDirectories: Set = [
    "addons", "agents", "api", "clients", "dns", "hosts", "members", "nodes",
  ]
  private static let authorities: Set = [
    "agent-ca", "api-ca", "ca", "client-ca", "node-ca", "peer-ca",
  ]
  private static let pkiFiles: Set = [
    "applied-settings.json", "authorities.json", "cluster.key", "host-history.json",
    "service-accounts.key", "service-accounts.pub",
  ]
  private static let runFiles: Set = [
    "backoff-reset", "backup-schedule.json", "backup-settings-changed", "backup-upload",
    "backup.lock", "conversion.db", "firewall-rules", "firewall.lock", "host.net", "incoming",
    "join-token-expiry", "join.secret", "keeper.session", "network-check.lock", "pinned-ca.crt",
    "pki.lock", "processes.json", "proxy-environment", "reloaded", "replaced-servers.json",
    "replacement.lock", "reserved-space", "restore-conflict.json", "restore.db", "restore.json",
    "restore.key", "restored-volumes", "restored-volumes.lock", "root", "sidecars.json",
    "sidecars.json.lock", "status", "stopped-store", "store-created", "supervise.heartbeat",
    "supervise.lock", "transfer", "up.lock", "version",
  ]
}

extension ClusterLayout.Kind {
  fileprivate static func owned(if isOwned: Bool) -> Self { isOwned ? .state : .foreign }
}
