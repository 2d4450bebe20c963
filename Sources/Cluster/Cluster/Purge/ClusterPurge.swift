import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgent
import NodeAgentCore

/// Deletes the files of a cluster on this host, for `down --purge`, `store down --purge` and
/// `reset`.
struct ClusterPurge {
  /// Nil if only the files that a reset has kept are left.
  private let plan: ClusterPlan?
  private let directory: ClusterDirectory
  private let values: FlagValues
  /// Whether the images are kept as data, because this host may have the only copy of one.
  private let keepsImages: Bool
  private var confirmed: Set<PurgePlan.Entry> = []

  /// Asks for confirmation if necessary. Create it before anything is stopped.
  init(
    _ plan: ClusterPlan?, in directory: ClusterDirectory, values: FlagValues, loop: EventLoop,
    keepsImages: Bool = false
  ) async throws {
    let inventory = keepsImages ? plan.flatMap { try? HostInventory(of: $0, in: directory) } : nil
    self.keepsImages = plan == nil || inventory?.items.contains { $0.kind == .image } == true
    (self.plan, self.directory, self.values) = (plan, directory, values)
    let losses = try observe().losses
    confirmed = Set(losses)
    guard !values.boolean("yes") else { return }
    let volumes = losses.filter { $0.kind == .volume }.map { BackupDirectory.fileName(of: $0.path) }
    try confirm(losses, claims: await plan?.claims(of: volumes, in: directory, loop: loop) ?? [:])
  }

  static func declareFlags(in flags: inout FlagSet, purgeHelp: String) {
    flags.declare("purge", .boolean, help: purgeHelp)
    flags.declare(
      "delete-backups", .boolean,
      help: "with --purge: also delete the automatic backups in the cluster directory, and the key "
        + "that decrypts backups")
    flags.declareConfirmationFlag()
  }

  /// Returns whether `--purge` is given.
  static func isRequested(by values: FlagValues) throws(InvalidFlagError) -> Bool {
    guard values.boolean("purge") || !values.boolean("delete-backups") else {
      throw InvalidFlagError("--delete-backups requires --purge")
    }
    return values.boolean("purge")
  }

  /// Deletes the files of the stopped cluster.
  func run(steps: StepPrinter) throws {
    let purge = try observe()
    // The cluster may have created a volume or a backup since the confirmation.
    try confirm(purge.losses.filter { !confirmed.contains($0) }, claims: [:])
    let keepsData = purge.kept.contains { $0.kind == .volume || $0.kind == .otherData }
    if keepsData { try Files.update(directory.resetMarker, to: Bytes()) }
    removeContainerLogs(of: purge)
    for entry in purge.removals where !keepsData || path(of: entry) != directory.resetMarker {
      try CommandError.withContext("cannot remove \(path(of: entry))") {
        try entry.kind == .directory
          ? Files.removeDirectory(path(of: entry)) : Mounts.removeTree(path(of: entry))
      }
    }
    printSteps(for: purge.removals, "deleted", steps)
    printSteps(for: purge.kept, "kept", steps)
    if purge.kept.contains(where: { $0.kind == .backupKey }) {
      steps.printStep("later", "no command deletes these backups and keys; delete them yourself")
    }
    steps.printStep("purge", try removeDirectory(keeping: purge.kept))
  }

  private func observe() throws -> PurgePlan {
    let entries = try directory.entries(of: plan).map { entry -> PurgePlan.Entry in
      guard entry.kind == .state else { return entry }
      if keepsImages, entry.path.hasPrefix(bytes: "images/") {
        return .init(entry.path, .otherData)
      }
      // Without a cluster, other files are those that the user has prepared for the next one.
      let isPrepared = plan == nil && path(of: entry) != directory.resetMarker
      return isPrepared ? .init(entry.path, .foreign) : entry
    }
    return PurgePlan(
      entries, deletesData: values.boolean("purge"),
      deletesBackups: values.boolean("delete-backups"))
  }

  private func path(of entry: PurgePlan.Entry) -> String { "\(directory.path)/\(entry.path)" }

  private func confirm(_ losses: [PurgePlan.Entry], claims: [String: String]) throws {
    try values.confirmDestruction(
      of: losses.map { entry in
        let claim = claims[BackupDirectory.fileName(of: entry.path)].map { "PVC \($0) in" }
        let label =
          switch entry.kind {
          case .backup: "backup"
          case .backupKey: "key that decrypts backups"
          default:
            entry.path.contains(bytes: "/.deleted/") ? "recoverable volume" : claim ?? "volume"
          }
        return "\(label) \(path(of: entry))"
      }, by: "the purge")
  }

  private func removeContainerLogs(of purge: PurgePlan) {
    for pods in purge.removals where pods.path.hasSuffix(bytes: "/pods") {
      do throws(HostOperationError) {
        try NodeDirectory(Files.directory(of: path(of: pods))).removeContainerLogs()
      } catch {
        printError("Warning: \(error.message)")
      }
    }
  }

  private func printSteps(for entries: [PurgePlan.Entry], _ outcome: String, _ steps: StepPrinter) {
    func paths(_ kinds: ClusterLayout.Kind...) -> [String] {
      entries.filter { kinds.contains($0.kind) }.map(path)
    }
    for (label, files) in [("data", paths(.volume, .otherData)), ("backups", paths(.backup))] {
      for parent in Set(files.map(Files.directory)).sorted() {
        steps.printStep("\(label) \(outcome)", parent)
      }
    }
    for key in paths(.backupKey) { steps.printStep("backup key \(outcome)", key) }
  }

  /// Removes the cluster directory if it is empty, and describes the result.
  private func removeDirectory(keeping kept: [PurgePlan.Entry]) throws -> String {
    guard kept.isEmpty else {
      let others = kept.filter { $0.kind == .foreign }.map(\.path)
      let list = others.prefix(5).joined(separator: ", ") + (others.count > 5 ? ", ..." : "")
      return "removed the cluster's files from \(directory.path)"
        + (others.isEmpty ? "" : "; other files were kept: \(list)")
    }
    // Remove a trailing slash, which would cause a symbolic link to be followed.
    let argument = clusterPath(values).removingSuffix("/") ?? clusterPath(values)
    // Keep a mount point or symbolic link, because the user created it and the next `up` needs it.
    if Mounts.isMountPoint(directory.path)
      || (try? Files.status(argument, followLinks: false))?.kind == .link
    {
      return "\(directory.path) emptied"
    }
    try Files.removeDirectory(directory.path)
    return "\(directory.path) removed"
  }
}
