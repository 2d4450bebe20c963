import APIClient
import Base
import EventLoop
import Linux

extension FlagSet {
  /// Declares the flags of a command that asks the API server as kubectl does.
  mutating func declareAPIAccess() {
    declare("dir", .text, help: "a cluster's folder, to ask as its administrator")
    declare(
      "kubeconfig", .text,
      help: "kubectl's file (default $KUBECONFIG, else this host's cluster, else ~/.kube/config)")
    declare("context", .text, help: "a context of that file (default its current one)")
  }
}

extension FlagValues {
  /// Makes the client that the flags of `declareAPIAccess` ask for.
  func apiClient(loop: EventLoop) throws -> APIClient {
    let context = text("context")
    return try APIClient(
      kubeconfig: kubeconfigPath(), context: context.isEmpty ? nil : context, loop: loop)
  }

  func kubeconfigPath() throws -> String {
    if !text("kubeconfig").isEmpty { return text("kubeconfig") }
    let clusters = try ClusterDirectory(clusterPath(self)).kubeconfig
    if !text("dir").isEmpty { return clusters }
    let isChosen = Machine.environmentValue("KUBECONFIG")?.isEmpty == false
    if !isChosen, Files.exists(clusters) { return clusters }
    if isChosen || Machine.environmentValue("HOME") != nil {
      let users = try KubeconfigFile.users().path
      if isChosen || Files.exists(users) { return users }
    }
    throw CommandError(
      "no cluster in \(clusterPath(self)), and no kubeconfig",
      advice: "keelson up makes a cluster, and --kubeconfig names one that runs elsewhere")
  }
}
