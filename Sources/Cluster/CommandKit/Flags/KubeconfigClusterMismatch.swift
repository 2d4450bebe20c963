public import Base
import HTTP
import KubeClient
import KubeClientCore
import Linux

/// A mismatch between the cluster on this host and the one that `$KUBECONFIG` selects.
///
/// Commands that access the store directly use the cluster on this host, and other commands use the
/// selected one, so a user could change the wrong cluster.
public final class KubeconfigClusterMismatch: Sendable {
  private let target: String
  private let isInteractive: Bool
  private let isConfirmed = Guarded(false)

  /// Returns nil if both are the same cluster, or if a flag selects the cluster.
  public init?(_ values: FlagValues, usesStore: Bool) {
    guard !values.hasKubeconfigFlag, !kubeconfigVariablePaths().isEmpty,
      let directory = try? ClusterDirectory(ClusterDirectory.defaultPath),
      kubeconfigVariablePaths() != [directory.kubeconfig]
    else { return nil }
    let local = try? KubeconfigContext(nil, paths: [directory.kubeconfig])
    let selected = try? values.kubeconfigContext()
    if let local, let selected, local.hasSameCluster(as: selected) { return nil }
    guard usesStore || local != nil else { return nil }
    let localName = "the cluster in \(directory.path)"
    let selectedName = (selected.map { "\($0.server.authority) of " } ?? "that of ") + "$KUBECONFIG"
    target = usesStore ? "\(localName), not \(selectedName)" : "\(selectedName), not \(localName)"
    let readsInput =
      usesStore && values.isGiven("filename") && values.repeatedValues("filename") == ["-"]
    isInteractive =
      !(values.isGiven("yes") && values.boolean("yes"))
      && (StandardStream.input.isTerminal || readsInput && StandardStream.error.isTerminal)
  }

  /// Asks at a terminal whether to continue, and exits unless the user agrees. Without a terminal,
  /// it only prints a note. Later calls do nothing.
  public func confirmOrExit() {
    guard !isConfirmed.withLock({ exchange(&$0, with: true) }) else { return }
    guard isInteractive else { return printError("Note: this command changes \(target).") }
    guard isConfirmedByUser("this command changes \(target)") else {
      printError("Canceled; nothing was changed. Use --kubeconfig or --dir to select a cluster.")
      Machine.exit(1)
    }
  }
}
