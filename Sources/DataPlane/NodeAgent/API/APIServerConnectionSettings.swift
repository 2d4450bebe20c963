public import Transport

/// The API servers that a node agent connects to. They are interchangeable.
public struct APIServerConnectionSettings: Sendable {
  let endpoints: [Endpoint]
  let settings: ChannelSettings

  /// `endpoints` must not be empty. `settings` contains the servers' CA and the client certificate
  /// of `system:node:NAME`.
  public init(_ endpoints: [Endpoint], settings: ChannelSettings) {
    self.endpoints = endpoints
    self.settings = settings
  }
}
