import Base
import CommandKit
import Cryptography
import EventLoop
import HTTP
import Transport

/// Sends a health request to the API virtual IP, and verifies the server against the cluster's CA.
struct APIAddressProbe {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  func status(of path: String, at address: IPv4Address, timeout: Duration) async -> StatusCode? {
    var tls = TLSSettings.client(
      trustedFile: plan.caBundlePath(.api, in: directory), protocols: ["http/1.1"])
    tls.ignoresDates = true
    let response = try? await HTTPClient(
      loop: loop, settings: ChannelSettings(tls: TLSContext(tls))
    )
    .send("GET", URL("https://\(address):\(HostMembership.apiPort)\(path)"), timeout: timeout)
    return response?.status
  }
}
