import AddOnBundles
import Base
public import ClusterCore
import CommandKit
import Cryptography
public import Delivery
public import EventLoop
public import ImageStore
import JSON
import KubeClient
import KubeClientCore

extension RegistryClient {
  /// Creates a client with cluster administrator credentials. Throws if the registry is not
  /// enabled.
  public init(plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop) async throws {
    try plan.requireControlPlane()
    let api = try APIClient(kubeconfig: directory.kubeconfig, loop: loop)
    let secret = try await api.get(AddOn.registrySecret.path)
    guard let password = secret?["data"]?["password"]?.string.flatMap(Base64.decode) else {
      throw CommandError(
        "the registry add-on is not enabled", advice: "run 'keelson addon enable registry'")
    }
    try self.init(plan.registryAccess(in: directory), password: password.text, loop: loop)
  }
}

extension ClusterPlan {
  /// Returns the mutual TLS settings for a command on this host that connects to the cluster's
  /// registry.
  public func registryAccess(in directory: ClusterDirectory) -> ClusterRegistryAccess {
    let leaf = "api/" + (apiServers.isEmpty ? nodes.first ?? "" : "kubernetes-admin")
    let credentials = directory.credentials(leaf)
    let tls = TLSSettings.client(
      credentials, trustedFile: caBundlePath(.api, in: directory), protocols: ["http/1.1"])
    return ClusterRegistryAccess(serviceRange: network.serviceRange, tls: tls)
  }
}
