import JSON

/// The server and the credentials for requests to S3-compatible storage.
public struct S3Access: Hashable, Sendable {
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

  init?(_ json: JSONValue?) {
    guard let endpoint = json?["endpoint"]?.string, let region = json?["region"]?.string,
      let id = json?["accessKeyID"]?.string, let secret = json?["secretAccessKey"]?.string
    else { return nil }
    self.init(endpoint: endpoint, region: region, accessKeyID: id, secretAccessKey: secret)
    isVirtualHosted = json?["virtualHosted"]?.bool == true
    sessionToken = json?["sessionToken"]?.string
    certificateAuthority = json?["certificateAuthority"]?.string
  }

  var json: JSONValue {
    var object = JSONObject()
    object["endpoint"] = .string(endpoint)
    object["region"] = .string(region)
    object["accessKeyID"] = .string(accessKeyID)
    object["secretAccessKey"] = .string(secretAccessKey)
    object["sessionToken"] = sessionToken.map(JSONValue.string)
    object["certificateAuthority"] = certificateAuthority.map(JSONValue.string)
    if isVirtualHosted { object["virtualHosted"] = true }
    return .object(object)
  }
}
