import APICalls
import APIClient
import AddOnBundles
import Base
import Crypto
import EventLoop
import ImageRegistryServer
import JSON

extension RegistryClient {
  /// Makes a client that acts as the cluster's administrator, and throws if there is no registry.
  init(plan: ClusterPlan, folder: ClusterDirectory, loop: EventLoop) async throws {
    if plan.membership != nil { try plan.requireControlPlane() }
    let api = try APIClient(kubeconfig: folder.kubeconfig, loop: loop)
    let secret = try await api.get(AddOn.registrySecret.path)
    guard let password = secret?["data"]?["password"]?.string.flatMap(Base64.decode) else {
      throw CommandError("the cluster has no registry", advice: "keelson addon enable registry")
    }
    try self.init(tls: plan.registryAccess(in: folder), password: password.text, loop: loop)
  }
}

extension ClusterPlan {
  /// Returns the files by which a command on this host and the cluster's registry trust each other.
  func registryAccess(in folder: ClusterDirectory) -> TLSSettings {
    let leaf = "api/" + (apiServers.isEmpty ? nodes.first ?? "" : "kubernetes-admin")
    let credentials = TLSCredentials(
      certificateFile: folder.certificate(leaf), privateKeyFile: folder.key(leaf))
    return .client(credentials, trustedFile: trusted(.api, in: folder), protocols: ["http/1.1"])
  }
}
