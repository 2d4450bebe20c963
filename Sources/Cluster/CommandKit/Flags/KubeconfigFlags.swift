public import Base
public import EventLoop
public import KubeClient
public import KubeClientCore
import Linux

extension FlagSet {
  public mutating func declareAPIAccessFlags(
    default order: String = "$KUBECONFIG, then this host's cluster, then ~/.kube/config"
  ) {
    declare(
      "dir", .text,
      help: "data directory of a local cluster; connect with the admin kubeconfig stored there")
    declare("kubeconfig", .text, help: "kubeconfig file (default: \(order))")
    declare("context", .text, help: "kubeconfig context to use (default: the current context)")
  }
}

extension FlagValues {
  /// Whether a flag of `declareAPIAccessFlags` selects the cluster.
  public var hasKubeconfigFlag: Bool { ["kubeconfig", "context", "dir"].contains(where: isGiven) }

  /// Creates a client from the flags of `declareAPIAccessFlags`. Before it writes, the client asks
  /// for confirmation if there is a `KubeconfigClusterMismatch`.
  public func apiClient(bodyBytesMax: Int = 16 << 20, loop: EventLoop) throws -> APIClient {
    var client = try APIClient(kubeconfigContext(), bodyBytesMax: bodyBytesMax, loop: loop)
    if let mismatch = KubeconfigClusterMismatch(self, usesStore: false) {
      client.beforeWrite = { mismatch.confirmOrExit() }
    }
    return client
  }

  public func kubeconfigContext(fallsBackToUserFile: Bool = true) throws -> KubeconfigContext {
    try KubeconfigContext(
      nonEmptyText("context"), paths: kubeconfigPaths(fallsBackToUserFile: fallsBackToUserFile))
  }

  /// Returns the kubeconfig files that the flags and the environment select.
  public func kubeconfigPaths(fallsBackToUserFile: Bool = true) throws -> [String] {
    // An unset shell variable must not select another cluster.
    for flag in ["kubeconfig", "context", "dir"] where isGiven(flag) && text(flag).isEmpty {
      throw InvalidFlagError("--\(flag) must not be empty")
    }
    if let path = nonEmptyText("kubeconfig") { return [path] }
    let directory = try ClusterDirectory(clusterPath(self))
    if isGiven("dir") { return [directory.kubeconfig] }
    if case let listed = kubeconfigVariablePaths(), !listed.isEmpty { return listed }
    if Files.exists(directory.kubeconfig) { return [directory.kubeconfig] }
    if fallsBackToUserFile, let path = try? userKubeconfigPath(), Files.exists(path) {
      return [path]
    }
    if Files.exists(directory.clusterFile) {
      throw CommandError(
        "this host has no kubeconfig, because it does not run an API server",
        advice: "run the command on a control plane host, or use --kubeconfig")
    }
    throw CommandError(
      "no cluster in \(clusterPath(self)), and no kubeconfig was found",
      advice: "start a cluster with 'keelson up', or select one with --kubeconfig")
  }
}

/// Returns the files that `$KUBECONFIG` lists.
public func kubeconfigVariablePaths() -> [String] {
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
