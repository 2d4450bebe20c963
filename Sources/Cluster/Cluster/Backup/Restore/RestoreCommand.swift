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
    flags.declare(
      "volumes", .boolean, help: "also restore, on this host, the volumes whose nodes are lost")
    flags.declare(
      "volumes-only", .boolean, help: "restore only those volumes, in the running cluster")
    flags.declare(
      "claim", .repeated,
      help: "replace only the data of this PVC, as NAMESPACE/NAME, in the running cluster")
    flags.declare("node", .text, help: "node that gets the data of --claim (default: its node)")
    S3Flags.declare(in: &flags)
    return flags
  } runAsync: { values, loop in
    guard values.operands.count == 1 else { throw InvalidFlagError("expected one backup file") }
    let steps = StepPrinter()
    let directory = try ClusterDirectory(clusterPath(values))
    let claims = try values.claimsToRestore()
    let source = try await UnverifiedBackupFile.open(
      values.operands[0], values: values, steps: steps, loop: loop)
    if values.boolean("rehearse") {
      let result = try TestRestoreProcess.run(source, printsSteps: true)
      try result.requirePassed()
      steps.printHeading("The rehearsal passed: \(result.message).")
      return 0
    }
    let archive = try source.verify(steps: steps)
    steps.printStep("backup", archive.manifest.verifiedText)
    let (shell, isConfirmed) = (
      HostShell(directory, loop: loop, steps: steps), values.boolean("yes")
    )
    guard claims.isEmpty else {
      try await VolumeRestore(archive, on: shell, isConfirmed: isConfirmed)
        .replace(claims, on: values.nonEmptyText("node"))
      steps.printHeading("Restored in \(formatSeconds(steps.elapsed)) s.")
      return 0
    }
    let volumes = try values.volumesToRestore(from: archive)
    // The restore of the cluster has a shell of its own, whose end releases the host's lock.
    let restored =
      values.boolean("volumes-only")
      ? nil
      : try await ClusterRestore.run(
        archive, on: HostShell(directory, loop: loop, steps: steps), values: values,
        requiresNode: volumes?.isEmpty == false)
    if let volumes {
      try await VolumeRestore(archive, on: shell, isConfirmed: isConfirmed).restoreLost(volumes)
    }
    let isComplete =
      restored?.lacksHostData != true && (volumes == nil || archive.omittedVolumes == nil)
    steps.printHeading(
      "Restored in \(formatSeconds(steps.elapsed)) s"
        + (isComplete ? "." : ", without the data that the warnings name."))
    for line in restored?.target.nextStepsLines(archive, in: directory) ?? [] { printOutput(line) }
    return isComplete ? 0 : 1
  }
}

extension FlagValues {
  fileprivate func claimsToRestore() throws -> [ClaimName] {
    let claims = try ClaimName.parse(repeatedValues("claim"))
    if claims.isEmpty, source(of: "node") == .commandLine {
      throw InvalidFlagError("--node requires --claim")
    }
    let others = ["volumes", "volumes-only", "rehearse"] + RestoredHostConfiguration.hostFlags
    if !claims.isEmpty, let flag = others.first(where: { source(of: $0) == .commandLine }) {
      throw InvalidFlagError("--claim cannot be combined with --\(flag)")
    }
    return claims
  }

  /// Returns nil unless a flag selects the volumes. Throws if the backup has none.
  fileprivate func volumesToRestore(from archive: BackupArchive) throws -> [VolumeIndex.Volume]? {
    guard boolean("volumes") || boolean("volumes-only") else {
      if archive.hasVolumeIndex {
        printError(
          "Warning: the backup's volumes are not restored without --volumes; "
            + "to restore them later, use --volumes-only")
      }
      return nil
    }
    guard let volumes = try CommandError.withContext("cannot restore volumes", archive.readVolumes)
    else {
      throw CommandError(
        "cannot restore volumes: the backup \(archive.name) was taken without --volumes")
    }
    if let omitted = archive.omittedVolumes {
      let source =
        omitted.failure == nil ? "separately" : "from an earlier backup with --volumes-only"
      printError("Warning: \(omitted.message(about: "the backup")); restore that data \(source)")
    }
    return volumes
  }
}

extension BackupManifest {
  var verifiedText: String { "verified; written on \(host) at \(created.rfc3339)" }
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
    let others = hosts.history.knownHosts.filter { $0.uid != hosts.localHost.uid }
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
