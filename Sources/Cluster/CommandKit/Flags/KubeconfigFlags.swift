public import Base
public import EventLoop
public import KubeClient
import Linux

extension FlagSet {
  /// Declares the flags of a command that asks the API server as kubectl does.
  public mutating func declareAPIAccess() {
    declare("dir", .text, help: "a cluster's folder, to ask as its administrator")
    declare(
      "kubeconfig", .text,
      help: "kubectl's file (default $KUBECONFIG, else this host's cluster, else ~/.kube/config)")
    declare("context", .text, help: "a context of that file (default its current one)")
  }
}

extension FlagValues {
  /// Makes the client that the flags of `declareAPIAccess` ask for.
  public func apiClient(loop: EventLoop) throws -> APIClient {
    let context = text("context")
    return try APIClient(
      kubeconfig: kubeconfigPath(), context: context.isEmpty ? nil : context, loop: loop)
  }

  public func kubeconfigPath() throws -> String {
    if !text("kubeconfig").isEmpty { return text("kubeconfig") }
    let clusters = try ClusterDirectory(clusterPath(self)).kubeconfig
    if !text("dir").isEmpty { return clusters }
    let isChosen = Machine.environmentValue("KUBECONFIG")?.isEmpty == false
    if !isChosen, Files.exists(clusters) { return clusters }
    if isChosen || Machine.environmentValue("HOME") != nil {
      let users = try userKubeconfigPath()
      if isChosen || Files.exists(users) { return users }
    }
    throw CommandError(
      "no cluster in \(clusterPath(self)), and no kubeconfig",
      advice: "keelson up makes a cluster, and --kubeconfig names one that runs elsewhere")
  }
}

/// The first file that `$KUBECONFIG` lists, else `~/.kube/config`.
public func userKubeconfigPath() throws -> String {
  let listed = (Machine.environmentValue("KUBECONFIG") ?? "").split(byte: ":")
  if let first = listed.first { return String(first) }
  guard let home = Machine.environmentValue("HOME"), !home.isEmpty else {
    throw CommandError(
      "neither $KUBECONFIG nor $HOME says where kubectl's file is",
      advice: "set KUBECONFIG, or leave --merge-kubeconfig out")
  }
  return home + "/.kube/config"
}
