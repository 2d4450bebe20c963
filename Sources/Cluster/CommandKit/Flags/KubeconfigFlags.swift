public import Base
public import EventLoop
public import KubeClient
import Linux

extension FlagSet {
  /// Declares the flags of a command that connects to the API server as kubectl does.
  public mutating func declareAPIAccess() {
    declare(
      "dir", .text,
      help: "data directory of a local cluster; connect with the admin kubeconfig stored there")
    declare(
      "kubeconfig", .text,
      help: "kubeconfig file (default: $KUBECONFIG, then this host's cluster, then ~/.kube/config)")
    declare("context", .text, help: "kubeconfig context to use (default: the current context)")
  }
}

extension FlagValues {
  /// Creates a client from the flags of `declareAPIAccess`.
  public func apiClient(bodyBytesMax: Int = 16 << 20, loop: EventLoop) throws -> APIClient {
    let context = text("context")
    return try APIClient(
      kubeconfig: kubeconfigPath(), context: context.isEmpty ? nil : context,
      bodyBytesMax: bodyBytesMax, loop: loop)
  }

  public func kubeconfigPath() throws -> String {
    if !text("kubeconfig").isEmpty { return text("kubeconfig") }
    let clusterKubeconfig = try ClusterDirectory(clusterPath(self)).kubeconfig
    if !text("dir").isEmpty { return clusterKubeconfig }
    let hasKubeconfigVariable = Machine.environmentValue("KUBECONFIG")?.isEmpty == false
    if !hasKubeconfigVariable, Files.exists(clusterKubeconfig) { return clusterKubeconfig }
    if hasKubeconfigVariable || Machine.environmentValue("HOME") != nil {
      let userKubeconfig = try userKubeconfigPath()
      if hasKubeconfigVariable || Files.exists(userKubeconfig) { return userKubeconfig }
    }
    if Files.exists(try ClusterDirectory(clusterPath(self)).clusterFile) {
      throw CommandError(
        "this host has no kubeconfig, because it does not run an API server",
        advice: "run the command on a control plane host, or use --kubeconfig")
    }
    throw CommandError(
      "no cluster in \(clusterPath(self)), and no kubeconfig was found",
      advice: "start a cluster with 'keelson up', or select one with --kubeconfig")
  }
}

/// The first file that `$KUBECONFIG` lists, else `~/.kube/config`.
public func userKubeconfigPath() throws -> String {
  let listed = (Machine.environmentValue("KUBECONFIG") ?? "").split(byte: ":")
  if let first = listed.first { return String(first) }
  guard let home = Machine.environmentValue("HOME"), !home.isEmpty else {
    throw CommandError(
      "cannot locate the kubeconfig file: neither $KUBECONFIG nor $HOME is set",
      advice: "set KUBECONFIG, or omit --merge-kubeconfig")
  }
  return home + "/.kube/config"
}
