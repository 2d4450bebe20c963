import Base

/// The server and the credentials for requests to S3-compatible storage.
public struct S3ConnectionSettings: Hashable, JSONRecord {
  /// A URL without a path, such as `https://s3.example.com:9000`.
  public var endpoint: String
  public var region: String
  public var accessKeyID: String
  public var secretAccessKey: String
  public var sessionToken: String?
  /// PEM certificates that are trusted in addition to the system's.
  public var certificateAuthority: String?
  /// Whether the bucket is named in the host of a URL instead of its path.
  public var isVirtualHosted = false

  public init(endpoint: String, region: String, accessKeyID: String, secretAccessKey: String) {
    self.endpoint = endpoint
    self.region = region
    self.accessKeyID = accessKeyID
    self.secretAccessKey = secretAccessKey
  }

  public static func isRegion(_ name: String) -> Bool {
    (1...64).contains(name.utf8.count)
      && name.utf8.allSatisfy { $0.isLetterOrDigit || "-_".utf8.contains($0) }
  }

  public static let jsonDefaults = S3ConnectionSettings(
    endpoint: "", region: "", accessKeyID: "", secretAccessKey: "")
  public static let jsonMembers: Members = [
    .required("endpoint", \.endpoint), .required("region", \.region),
    .required("accessKeyID", \.accessKeyID), .required("secretAccessKey", \.secretAccessKey),
    .omittedIfNullOrFalse("sessionToken", \.sessionToken),
    .omittedIfNullOrFalse("certificateAuthority", \.certificateAuthority),
    .omittedIfNullOrFalse("virtualHosted", \.isVirtualHosted),
  ]
}
