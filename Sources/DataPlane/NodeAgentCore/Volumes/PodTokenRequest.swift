public import Base

/// A request for a service account token that is bound to a pod.
public struct PodTokenRequest: Hashable, Sendable {
  public var pod: PodIdentity
  public var account: String
  /// Empty for the API server's own audience.
  public var audience: String
  public var expirationSeconds: Int64

  public init(pod: PodIdentity, account: String, audience: String, expirationSeconds: Int64) {
    self.pod = pod
    self.account = account
    self.audience = audience
    self.expirationSeconds = expirationSeconds
  }
}

/// A token as the API server issued it.
public struct IssuedToken: Hashable, Sendable {
  public var text: String
  public var expiry: WallTime

  public init(text: String, expiry: WallTime) {
    self.text = text
    self.expiry = expiry
  }
}
