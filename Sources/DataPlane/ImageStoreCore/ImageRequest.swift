public import Base

/// A wish for an image, as a container states it.
public struct ImageRequest: Hashable, Sendable {
  /// The name as its user wrote it, such as `nginx`.
  public var name: String
  public var policy: Policy
  /// The contents of pull secrets, each a `.dockerconfigjson` or a `.dockercfg`, tried in order.
  public var secrets: [Bytes]

  /// When the registry is asked (core/v1 PullPolicy).
  public enum Policy: String, Sendable {
    case always = "Always"
    case ifNotPresent = "IfNotPresent"
    case never = "Never"
  }

  public init(name: String, policy: Policy, secrets: [Bytes] = []) {
    self.name = name
    self.policy = policy
    self.secrets = secrets
  }
}

/// How far a pull has come. Both numbers are 0 until the manifest has been read.
public struct PullProgress: Hashable, Sendable {
  public var receivedBytes: Int64
  public var totalBytes: Int64

  public init(receivedBytes: Int64, totalBytes: Int64) {
    self.receivedBytes = receivedBytes
    self.totalBytes = totalBytes
  }
}

/// How an `ImageRequest` ended.
public enum ImageOutcome: Hashable, Sendable {
  /// It was here already, and no registry was asked.
  case present(LocalImage)
  case pulled(LocalImage)
  /// It is not here, and the policy forbids a pull.
  case absent
  /// The name can be no image's; the text says why.
  case invalidName(String)
  /// The text says in one line what went wrong and where.
  case failed(String)
}
