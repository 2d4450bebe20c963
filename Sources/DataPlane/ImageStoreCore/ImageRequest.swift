public import Base

/// A container's request for an image.
public struct ImageRequest: Hashable, Sendable {
  /// The name as the user wrote it, such as `nginx`.
  public var name: String
  public var policy: ImagePullPolicy
  /// The contents of pull secrets, each a `.dockerconfigjson` or a `.dockercfg`, tried in order.
  public var secrets: [Bytes]

  public enum ImagePullPolicy: String, Sendable {
    case always = "Always"
    case ifNotPresent = "IfNotPresent"
    case never = "Never"
  }

  public init(name: String, policy: ImagePullPolicy, secrets: [Bytes] = []) {
    self.name = name
    self.policy = policy
    self.secrets = secrets
  }
}

/// The progress of an image pull. Both numbers are 0 until the manifest has been read.
public struct PullProgress: Hashable, Sendable {
  public var receivedBytes: Int64
  public var totalBytes: Int64

  public init(receivedBytes: Int64, totalBytes: Int64) {
    self.receivedBytes = receivedBytes
    self.totalBytes = totalBytes
  }
}

/// The result of an `ImageRequest`.
public enum ImageRequestResult: Hashable, Sendable {
  /// The image was already present, and no registry was contacted.
  case present(UnpackedImage)
  case pulled(UnpackedImage)
  /// The image is not present, and the pull policy is `Never`.
  case absent
  /// The image name is invalid. The value is the reason.
  case invalidName(String)
  /// The value is a one-line error message.
  case failed(String)
}
