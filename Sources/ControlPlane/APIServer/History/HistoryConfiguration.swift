public import ClusterHistory
public import Transport

/// Where an API server stores its copy of the cluster history, and how it reaches the other API
/// servers' copies.
public struct HistoryConfiguration: Sendable {
  let directory: String
  let settings: HistorySettings
  let peers: (endpoints: [Endpoint], settings: ChannelSettings)?

  public init(
    directory: String, settings: HistorySettings,
    peers: (endpoints: [Endpoint], settings: ChannelSettings)?
  ) {
    var settings = settings
    settings.peerCount = peers?.endpoints.count ?? 0
    (self.directory, self.settings, self.peers) = (directory, settings, peers)
  }
}
