import EventLoop
import NodeAgentCore
import Objects

/// Gives worker threads blocking access to the CSI drivers and API data on the agent's loop.
struct BlockingCSIAccess: Sendable {
  let client: PluginClient
  let registry: LoopBound<PluginRegistry>
  let apiServer: LoopBound<APIServerClient>

  func driver(of volume: CSIVolumeID) throws(HostOperationError) -> CSIDriver {
    let driver: CSIDriver? = try client.waitSynchronously {
      registry.value.findCSIDriver(named: volume.driver, completion: $0)
    }
    guard let driver else {
      throw HostOperationError(
        "driver name \(volume.driver) not found in the list of registered CSI drivers; check that "
          + "its node plugin is running on this node")
    }
    return driver
  }

  /// Returns the data of a Secret. It is read for each call and never stored on the node.
  func fetchSecretData(_ key: ObjectKey?) throws(HostOperationError) -> [String: String] {
    guard let key else { return [:] }
    return try client.waitSynchronously { apiServer.value.fetchSecretData(key, completion: $0) }
      .get()
  }

  func fetchTokens(_ requests: [PodTokenRequest]) throws(HostOperationError)
    -> [PodTokenRequest: IssuedToken]
  {
    var tokens: [PodTokenRequest: IssuedToken] = [:]
    for request in requests {
      tokens[request] = try client.waitSynchronously {
        apiServer.value.requestToken(request, completion: $0)
      }.get()
    }
    return tokens
  }
}
