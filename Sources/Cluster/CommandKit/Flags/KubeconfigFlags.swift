public import Base
import ClusterCore
public import EventLoop
public import KubeClient
import Linux

extension FlagSet {
  /// Declares the flags that `SelectedCluster` reads.
  public mutating func declareAPIAccessFlags() {
    declare("dir", .text, help: "directory of a cluster on this host, to use as its administrator")
    declare(
      "kubeconfig", .text,
      help: "kubeconfig file (default: $KUBECONFIG, ~/.kube/config, or this host's cluster)")
    declare("context", .text, help: "kubeconfig context to use (default: the current context)")
  }
}

extension FlagValues {
  /// Creates a client for the API server of the `SelectedCluster`.
  public func apiClient(bodyBytesMax: Int = 16 << 20, loop: EventLoop) throws -> APIClient {
    let cluster = try SelectedCluster(self)
    cluster.printConflictNote()
    return try cluster.apiClient(bodyBytesMax: bodyBytesMax, loop: loop)
  }
}

/// Returns the files that `$KUBECONFIG` lists.
func kubeconfigVariablePaths() -> [String] {
  (Machine.environmentValue("KUBECONFIG") ?? "").split(byte: ":").map(String.init)
}

/// Returns the first file that `$KUBECONFIG` lists, or else `~/.kube/config`.
public func userKubeconfigPath() throws -> String {
  if let first = kubeconfigVariablePaths().first { return first }
  guard let home = Machine.environmentValue("HOME"), !home.isEmpty else {
    throw CommandError(
      "cannot locate the kubeconfig file: neither $KUBECONFIG nor $HOME is set",
      advice: "set KUBECONFIG, or omit --merge-kubeconfig")
  }
  return home + "/.kube/config"
}
