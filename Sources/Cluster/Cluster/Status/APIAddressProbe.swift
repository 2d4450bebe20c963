import Base
import ClusterCore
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
    // An expired client certificate would fail the handshake, so it is sent only if the server
    // rejects anonymous requests.
    let anonymous = await status(of: path, at: address, as: nil, timeout: timeout)
    guard anonymous?.rawValue == 401 else { return anonymous }
    let administrator = directory.credentials("api/kubernetes-admin")
    return await status(of: path, at: address, as: administrator, timeout: timeout) ?? anonymous
  }

  private func status(
    of path: String, at address: IPv4Address, as credentials: TLSCredentials?, timeout: Duration
  ) async -> StatusCode? {
    var tls = TLSSettings.client(
      credentials, trustedFile: plan.caBundlePath(.api, in: directory), protocols: ["http/1.1"])
    tls.ignoresDates = true
    let response = try? await HTTPClient(
      loop: loop, settings: ChannelSettings(tls: TLSContext(tls))
    )
    .send("GET", URL("https://\(address):\(HostMembership.apiPort)\(path)"), timeout: timeout)
    return response?.status
  }
}
