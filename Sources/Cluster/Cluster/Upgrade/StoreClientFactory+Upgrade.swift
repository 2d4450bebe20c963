import AddOnBundles
import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgentCore
import ObjectRules
import Objects
import ReconcilerKit
import Registry

/// The effects of an upgrade on who can reach workloads, hosts, metrics and backups.
extension StoreClientFactory {
  /// Throws if a new version would stop serving an Ingress, or stop uploading backups.
  func requireSafeUpgrade() async throws {
    guard plan.roles.contains(.controlPlane) else { return }
    try await requireEffectiveIngressRestrictions()
    try await requireRestorableBackups()
  }

  /// Prints how to update the add-ons. An upgrade does not change their objects, because other
  /// hosts may not be upgraded yet, and a rollback could not restore them.
  func printOutdatedAddOns() async {
    for finding in await addOnRecords().compactMap(\.outdatedVersionFinding) {
      printOutput("\n" + finding.text, terminator: "")
    }
  }

  /// Returns none if the store is unavailable now, because `keelson status` reports them later.
  private func addOnRecords() async -> [AddOnRecord] {
    guard plan.roles.contains(.controlPlane) else { return [] }
    return (try? await withStore { try await $0.addOnRecords() }) ?? []
  }

  /// Throws if an Ingress has an empty or misspelled restriction, because the running version may
  /// still serve it.
  private func requireEffectiveIngressRestrictions() async throws {
    // The upgrade's own checks report an unavailable store.
    let errors = try? await withStore { store -> [String] in
      let view = ClusterView(try await store.objects.list(IngressClasses.kind, in: nil).objects)
      return try await store.objects.list(.ingress, in: nil).objects.compactMap { ingress in
        IngressAnnotations(ofServed: ingress.json, in: view)?.ineffectiveRestrictionError.map {
          "ingress/\(ingress.meta.name) -n \(ingress.meta.namespace): \($0)"
        }
      }
    }
    guard let errors, !errors.isEmpty else { return }
    throw CommandError(
      "these Ingresses would return status 503 after the upgrade:\n  "
        + errors.joined(separator: "\n  "),
      advice: "change their annotations, or run 'keelson upgrade apply --force'")
  }

  /// Throws if the backups would stop leaving the cluster, because their key has not been exported.
  private func requireRestorableBackups() async throws {
    guard let settings = try? await StoredBackupSettings(from: self).settings, settings.isEnabled,
      settings.usesBackupKey, try await !BackupKey.isExported(self)
    else { return }
    guard !settings.leavesCluster else {
      throw CommandError(
        "the backups in S3 or the backup directory would be encrypted with a key that exists only "
          + "in the cluster",
        advice: BackupKey.exportAdvice + "; or run 'keelson backups config --passphrase-file FILE'")
    }
    printOutput("New backups are encrypted. To restore a copy of one, \(BackupKey.exportAdvice).")
  }

  /// Prints the setting that keeps the monitor open to its existing clients.
  func printOpenMonitor() async {
    let monitor = await addOnRecords().first { $0.name == "monitoring" && $0.state == .enabled }
    guard monitor?.choices["authentication"] == "none" else { return }
    printOutput(
      "The add-on monitoring keeps the setting authentication=none, so all pods can read all "
        + "metrics.\nAfter the upgrade, give its clients a token, and set authentication=token; "
        + "see 'keelson help monitoring'.")
  }

  /// Prints the labels with which the upgrade keeps the existing workloads running.
  func printPodSecurityExemptions() async {
    guard plan.roles.contains(.controlPlane),
      plan.nodes.isEmpty || (plan.nodeSettings.runtime == .containers && Machine.userID == 0)
    else { return }
    let rows = try? await withStore { store -> [[String]]? in
      var view = try await store.objects.readView(of: [DefaultPodSecurity.key])
      guard !DefaultPodSecurity.isChosen(in: view) else { return nil }
      for kind in PodSecurityExemption.kinds {
        for object in try await store.objects.list(kind, in: nil, skipsUnreadable: true).objects {
          _ = view.put(object)
        }
      }
      return PodSecurityExemption.all(in: view).map { [$0.namespace.meta.name, $0.reason] }
    }
    guard let rows else { return }
    printOutput(
      "The default Pod Security level becomes baseline. New containers get a seccomp profile, which "
        + "stops 32-bit programs, user namespaces and io_uring; see 'keelson help changelog'.")
    guard !rows.isEmpty else { return }
    printOutput(
      "These namespaces get the label \(DefaultPodSecurity.enforceLabel)=privileged, so whoever "
        + "can edit them can still become root:\n"
        + TextTable.kubectl.text([["NAMESPACE", "REASON"]] + rows))
  }
}
