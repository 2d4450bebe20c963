import Base
import ClusterCore
import Cryptography
import KubeClient
import KubeClientCore
import Linux
import StoreCommands

/// The identity of the cluster in a directory, and the credentials that the directory has for it.
struct LocalCluster {
  let directory: ClusterDirectory

  init(_ directory: ClusterDirectory) {
    self.directory = directory
  }

  var hasAdministrator: Bool {
    Files.exists(directory.kubeconfig) || Files.exists(directory.clientFile) && !isWorker
  }

  var store: SelectedCluster.Store? {
    Files.exists(directory.clientFile) ? .directory(directory) : nil
  }

  private var isWorker: Bool {
    Files.exists(directory.clusterFile) && !Files.exists(directory.privateKeyFile("clients/root"))
  }

  func requireAdministrator() throws {
    guard !hasAdministrator else { return }
    guard Files.exists(directory.clientFile) else {
      throw CommandError(
        "there is no cluster in \(directory.path)",
        advice: "start one with 'keelson up', or select one with --kubeconfig or --dir")
    }
    let servers = HostList(try Files.readJSON(directory.serversFile)) ?? HostList()
    let names = servers.hosts(with: .controlPlane, excluding: "").map(\.name)
    throw CommandError(
      "this host is a worker node, which has no credentials for the cluster's objects",
      advice: "pass --kubeconfig, set KUBECONFIG, or run the command on a control plane host"
        + (names.isEmpty ? "" : " (\(names.joined(separator: ", ")))"))
  }

  /// Returns the administrator's context, or nil if the host has no API server.
  func context() throws -> KubeconfigContext? {
    guard Files.exists(directory.kubeconfig) else { return nil }
    return try KubeconfigContext(nil, paths: [directory.kubeconfig])
  }

  func isAdministrator(_ other: KubeconfigContext) -> Bool {
    guard let own = try? context(), own.certificate != nil else { return false }
    return other.certificate == own.certificate && other.authority.map(isAPIAuthority) == true
  }

  /// Whether `paths` names only this directory's kubeconfig, which does not exist.
  func isMissingKubeconfig(_ paths: [String]) -> Bool {
    !Files.exists(directory.kubeconfig)
      && paths.map { try? resolvedDirectory($0) } == [directory.kubeconfig]
  }

  /// Whether a CA bundle has a CA of this cluster's API. Addresses do not identify a cluster: every
  /// new one is at 127.0.0.1:6443.
  func isAPIAuthority(_ bundle: KubeconfigContext.PEMSource) -> Bool {
    let own = (try? context())?.authority ?? .file(directory.certificateFile("api-ca"))
    return !Self.certificates(in: own).isDisjoint(with: Self.certificates(in: bundle))
  }

  private static func certificates(in source: KubeconfigContext.PEMSource) -> Set<Bytes> {
    let text: Bytes? =
      switch source {
      case .file(let path): try? Files.read(path)
      case .text(let text): text
      }
    return Set((try? Certificate.parseAll(inPEM: text ?? Bytes()).map { try $0.pem() }) ?? [])
  }

  /// Whether every address in a list belongs to this cluster's store.
  func hasEndpoints(_ list: String) -> Bool {
    guard hasAdministrator, let own = try? directory.storeClientFile().endpoints else {
      return false
    }
    return list.split { $0 == "," || $0 == " " }.allSatisfy {
      own.contains(String($0)) || own.contains("https://\($0)")
    }
  }
}
