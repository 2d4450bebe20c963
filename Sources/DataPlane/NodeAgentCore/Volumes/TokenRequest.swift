public import Base

/// A wish for a token of a pod's service account, bound to that pod.
public struct TokenRequest: Hashable, Sendable {
  public var pod: PodName
  public var account: String
  /// Empty for the API server's own audience.
  public var audience: String
  public var lifeSeconds: Int64

  public init(pod: PodName, account: String, audience: String, lifeSeconds: Int64) {
    self.pod = pod
    self.account = account
    self.audience = audience
    self.lifeSeconds = lifeSeconds
  }
}

/// A token as the API server issued it.
public struct AccountToken: Hashable, Sendable {
  public var text: String
  public var expiry: WallTime

  public init(text: String, expiry: WallTime) {
    self.text = text
    self.expiry = expiry
  }
}
