import AddOnBundles
import Base
import ClusterCore
import CommandKit
import Linux
import NodeAgent

extension ClusterDirectory {
  /// Lists and classifies the contents of the directory.
  func entries(of plan: ClusterPlan?) throws -> [PurgePlan.Entry] {
    var members = Set(plan?.members.map(\.name) ?? [])
    // The plan lacks the nodes of sidecars, and those whose agents were started manually.
    var nodes = Set(names(in: "nodes").filter { NodeDirectory(nodePath($0)).isUsed })
    nodes.formUnion((plan?.nodes ?? []) + (plan?.inactive?.nodes ?? []))
    var backups: [BackupSeries] = []
    if let plan {
      // A host has files of its former roles, and of the time before `keelson init --convert`.
      members.formUnion(Self.singleHostMembers + [plan.hostName + "-store"])
      nodes.formUnion([plan.hostName, ClusterPlan.nodeName(0)])
      backups = [plan.hostName, HostBackupStatus.singleHost].flatMap { host in
        BackupSeries.Kind.allCases.map { plan.backupSeries($0, host: host) }
      }
    }
    return try entries(members: members, nodes: nodes, backups: backups)
  }

  /// Throws if a new cluster would overwrite a file, or later delete it as its own. A restore moves
  /// existing keys and store data aside.
  func requireNoConflictingFiles(isRestoring: Bool) throws {
    // Any of these files shows that an earlier command passed this check.
    guard Files.exists(path),
      ![clusterFile, upLock, reserveFile].contains(where: Files.exists)
    else { return }
    // A cluster adopts its settings, and what other commands of Keelson have left for it.
    var adopted = [
      "registries.yaml", "scheduler.yaml", "history/", "kept-by-reset", "cluster.json.new",
    ]
    if isRestoring { adopted += ["pki/", "store/"] }
    if Files.exists(images + "/lock") || Files.exists(images + "/holds") { adopted += ["images/"] }
    let (members, nodes) = (names(in: "store"), names(in: "nodes"))
    adopted += members.filter { Files.exists(dataPath(of: $0) + "/member") }.map { "store/\($0)/" }
    adopted += nodes.filter { NodeDirectory(nodePath($0)).isUsed }.map { "nodes/\($0)/" }
    let conflicts = try entries(
      members: Set(Self.singleHostMembers + members.filter { $0.hasSuffix(bytes: "-store") }),
      nodes: Set(nodes + [ClusterPlan.nodeName(0)])
    ).filter { entry in
      entry.kind == .state && !adopted.contains { entry.path.hasPrefix(bytes: $0) }
    }
    guard !conflicts.isEmpty else { return }
    throw CommandError(
      "cannot create a cluster in \(path): it would overwrite or delete "
        + conflicts.prefix(10).map(\.path).joined(separator: ", "),
      advice: "move these files, or use --dir to choose another directory")
  }

  /// Deletes the keys and certificates that an interrupted `init` or `join` has left.
  func deleteKeys() throws {
    for entry in try entries(of: nil)
    where entry.kind == .state && entry.path.hasPrefix(bytes: "pki/") {
      try Files.removeTree("\(path)/\(entry.path)")
    }
  }

  private static let singleHostMembers = (0..<5).map(ClusterPlan.memberName)

  /// Returns no names for a missing directory. `entries` reports other errors.
  private func names(in directory: String) -> [String] {
    (try? Files.list("\(path)/\(directory)")) ?? []
  }

  private func entries(members: Set<String>, nodes: Set<String>, backups: [BackupSeries] = [])
    throws -> [PurgePlan.Entry]
  {
    let layout = ClusterLayout(
      members: members, nodes: nodes, addOns: Set(AddOn.all.map(\.name)), backups: backups)
    func entries(under prefix: String) throws -> [PurgePlan.Entry] {
      let names = try CommandError.withContext("cannot list \(path)/\(prefix)") {
        try Files.list("\(path)/\(prefix)")
      }
      return try names.map { prefix + $0 }.flatMap { name -> [PurgePlan.Entry] in
        let kind = layout.kind(of: name)
        guard kind == .directory else { return [.init(name, kind)] }
        let full = "\(path)/\(name)"
        guard (try? Files.status(full))?.kind == .directory else { return [.init(name, .foreign)] }
        // The user made the link or the mount, and the next cluster needs it.
        let isLink = (try? Files.status(full, followLinks: false))?.kind == .link
        return try [.init(name, isLink || Mounts.isMountPoint(full) ? .foreign : .directory)]
          + entries(under: name + "/")
      }
    }
    return try entries(under: "")
  }
}
