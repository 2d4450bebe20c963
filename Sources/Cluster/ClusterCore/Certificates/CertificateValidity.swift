import JSON

/// The validity periods of a cluster's new certificates.
public struct CertificateValidity: Hashable, Sendable {
  public var leafValidity = Self.day * 365
  public var caValidity = Self.day * 3650

  private static let day = Duration.seconds(86_400)

  public init() {}

  public var validationError: String? {
    if leafValidity < .seconds(10) { return "certificate validity must be at least 10s" }
    if caValidity > Self.day * 36_500 { return "CA validity must be at most 100 years" }
    // A new CA must be trusted for one leaf validity period, between 8/12 and 11/12 of the old CA's
    // lifetime.
    if caValidity < leafValidity * 4 {
      return
        "CA validity must be at least four times the certificate validity, to allow CA rotation"
    }
    return nil
  }
}

/// The JSON encoding for `cluster.json`, with durations in seconds.
extension CertificateValidity {
  init?(_ json: JSONValue) {
    guard let leaf = json["leafSeconds"]?.int64, let authority = json["authoritySeconds"]?.int64
    else { return nil }
    self.init()
    (leafValidity, caValidity) = (.seconds(leaf), .seconds(authority))
    guard validationError == nil else { return nil }
  }

  var json: JSONValue {
    let (leaf, authority) = (leafValidity.components.seconds, caValidity.components.seconds)
    return ["leafSeconds": leaf.json, "authoritySeconds": authority.json]
  }
}
