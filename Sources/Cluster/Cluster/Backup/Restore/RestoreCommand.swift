import AddOnBundles
import Base
import ClusterCore
public import CommandKit

extension Command {
  public static let restore = Command(
    "restore", summary: "Restore a cluster from a backup, on this host or a new one.",
    operands: .files
  ) {
    var flags = FlagSet.forClusterCommand("keelson restore", operands: "FILE | s3://BUCKET/KEY")
    flags.declare(
      "passphrase-file", .text,
      help: "file with the passphrase or the exported key (default: the keys on this host)")
    flags.declare(
      "yes", letter: "y", .boolean,
      help: "replace the data of the cluster or of a PVC without asking for confirmation")
    flags.declare(
      "force", .boolean, help: "restore even if the old store or control plane hosts still respond")
    flags.declare(
      "name", .text,
      help: "name of a new host and its Node (default: that of the volumes on it, or the hostname)")
    flags.declare(
      "address", .text,
      help: "IPv4 address that other hosts use to reach this host (default: its current address "
        + "in the cluster, or detected from the routing table)")
    flags.declare(
      "roles", .text,
      help:
        "roles of this host: \"all\" or \"store,control-plane\" (default: \"all\" if this host, "
        + "or the host that wrote the backup, has the node role)")
    flags.declare(
      "api-address", .text,
      help: "virtual IP for the API server on a new host, or \"none\" (default: the old one, if it "
        + "is in this host's subnet)")
    flags.declare(
      "overlay", .text,
      help: "encapsulation of pod traffic on a new host: none, vxlan, ipip or wireguard (default: "
        + "that of the backup)")
    flags.declare(
      "allow-unencrypted", .boolean,
      help: "restore a backup from a host without a store member, without encrypting the store")
    flags.declare(
      "rehearse", .boolean,
      help: "only test the backup in an isolated network, without changing this host or its cluster"
    )
    VolumeRestore.declareFlags(in: &flags)
    ClaimRestore.declareFlags(in: &flags)
    S3Flags.declare(in: &flags)
    return flags
  } runAsync: { values, loop in
    guard values.operands.count == 1 else { throw InvalidFlagError("expected one backup file") }
    let steps = StepPrinter()
    let directory = try ClusterDirectory(clusterPath(values))
    let claims = try ClaimRestore(values)
    let source = try await UnverifiedBackupFile.open(
      values.operands[0], values: values, steps: steps, loop: loop)
    if values.boolean("rehearse") {
      let result = try TestRestoreProcess.run(source, printsSteps: true)
      try result.requirePassed()
      steps.printHeading("The rehearsal passed: \(result.message).")
      return 0
    }
    let archive = try source.verify(steps: steps)
    steps.printStep(
      "backup",
      "verified; written on \(archive.manifest.host) at \(archive.manifest.created.rfc3339)")
    if let claims {
      try await claims.run(from: archive, in: directory, loop: loop, steps: steps)
      return 0
    }
    let volumes = try VolumeRestore.readVolumeIndex(of: archive, ifSelectedBy: values)
    let restore = ClusterRestore(
      archive: archive, values: values, directory: directory, loop: loop, steps: steps)
    restore.requiresNode = volumes?.volumes.isEmpty == false
    let target = values.boolean("volumes-only") ? nil : try await restore.run()
    if let volumes {
      let plan = try ClusterPlan.readExisting(in: directory)
      try await VolumeRestore(plan: plan, directory: directory, loop: loop, steps: steps)
        .run(volumes, from: archive, isConfirmed: values.boolean("yes"))
    }
    let isComplete = !restore.lacksHostData && (volumes == nil || archive.omittedVolumes == nil)
    steps.printHeading(
      "Restored in \(formatSeconds(steps.elapsed)) s"
        + (isComplete ? "." : ", without the data that the warnings name."))
    for line in target?.nextStepsLines(archive, in: directory) ?? [] { printOutput(line) }
    return isComplete ? 0 : 1
  }
}

extension RestoredHostConfiguration {
  fileprivate func nextStepsLines(_ archive: BackupArchive, in directory: ClusterDirectory)
    -> [String]
  {
    var lines: [String] = []
    if !plan.isStoreOnly {
      lines += ["To use kubectl:", "  export KUBECONFIG=\(directory.kubeconfig.shellWord)"]
    }
    let hasMoved = plan.membership?.host.address != source.membership?.host.address
    // Add-ons with a locally built image must be enabled again, because a backup contains no
    // images.
    let outdated = ((try? HostEnvironment(of: plan, in: directory))?.enabledAddOns(of: plan) ?? [])
      .map(\.files.addOn).filter {
        hasMoved || directory.path != archive.manifest.directory || !$0.packedPrograms.isEmpty
      }
    if !outdated.isEmpty {
      lines.append("To update the add-ons for this host:")
      lines += outdated.map { "  keelson addon enable \($0.name)" }
    }
    guard let hosts else { return lines }
    let others = hosts.history.includingUnregisteredHosts(HostList()).hosts.filter {
      $0.uid != hosts.localHost.uid
    }
    let command = "  keelson up --server \(hosts.localHost.address)"
    let servers = others.filter(\.roles.isServer).map(\.name)
    if servers.isEmpty {
      lines += ["To add control plane hosts:", "  keelson token create --roles all"]
    } else {
      lines += ["On each of the hosts \(servers.joined(separator: ", ")), run:", command]
      lines += ["If one of them no longer exists:", "  keelson hosts remove NAME"]
    }
    if others.count > servers.count, plan.network.overlay != source.network.overlay {
      lines += ["On each worker node, to change its overlay and restart its pods, run:", command]
    } else if others.count > servers.count {
      lines += ["On each worker node that does not reconnect within 30 seconds, run:", command]
    }
    return lines
  }
}
