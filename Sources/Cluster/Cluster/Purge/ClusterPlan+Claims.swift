import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import HTTP
import JSON
import Transport

extension ClusterPlan {
  /// Returns the PVCs of PersistentVolumes as `NAMESPACE/NAME`, by volume. The result lacks those
  /// that cannot be read: the cluster may be stopped, and a worker sees only its pods' volumes.
  func claims(of volumes: [String], in directory: ClusterDirectory, loop: EventLoop) async
    -> [String: String]
  {
    let user = roles.contains(.controlPlane) ? "kubernetes-admin" : hostName
    let tls = TLSSettings.client(
      directory.credentials("api/" + user), trustedFile: caBundlePath(.api, in: directory),
      protocols: ["http/1.1"])
    guard !volumes.isEmpty, let context = try? TLSContext(tls) else { return [:] }
    let client = HTTPClient(loop: loop, settings: ChannelSettings(tls: context))
    var (claims, remaining) = ([String: String](), volumes[...])
    for server in apiEndpoints(from: .loopback) {
      let url = "https://\(server)/api/v1/persistentvolumes/"
      while let volume = remaining.first,
        let response = try? await client.send("GET", URL(url + volume), timeout: .seconds(3))
      {
        remaining.removeFirst()
        let claim = response.body.json?["spec"]?["claimRef"]
        if let namespace = claim?["namespace"]?.string, let name = claim?["name"]?.string {
          claims[volume] = "\(namespace)/\(name)"
        }
      }
    }
    return claims
  }
}
