import Base
import ClusterCore
import CommandKit
import JSON

/// The flags of `up` that say how long certificates last. Nil leaves a term as it is.
struct CertificateOptions {
  private let leafValidity: Duration?
  private let authorityValidity: Duration?

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "certificate-validity", .duration, help: "validity period of certificates (default 8760h)")
    flags.declare("ca-validity", .duration, help: "validity period of new CAs (default 87600h)")
  }

  init(_ values: FlagValues) {
    func given(_ name: String) -> Duration? { values.isGiven(name) ? values.duration(name) : nil }
    leafValidity = given("certificate-validity")
    authorityValidity = given("ca-validity")
  }

  func apply(to terms: inout CertificateTerms) throws(BadFlag) {
    if let leafValidity { terms.leafValidity = leafValidity }
    if let authorityValidity { terms.authorityValidity = authorityValidity }
    if let objection = terms.objection {
      let (leaf, authority) = (Self.text(terms.leafValidity), Self.text(terms.authorityValidity))
      throw BadFlag(
        "cannot use --certificate-validity \(leaf) and --ca-validity \(authority): \(objection)")
    }
  }

  private static func text(_ time: Duration) -> String {
    let seconds = time.components.seconds
    return seconds % 3600 == 0 ? "\(seconds / 3600)h" : "\(seconds)s"
  }
}

/// The terms stand in `cluster.json`, in seconds.
extension CertificateTerms {
  /// Fails if the value is not one that `json` gives.
  init?(_ json: JSONValue) {
    guard let leaf = json["leafSeconds"]?.int64, let authority = json["authoritySeconds"]?.int64
    else { return nil }
    self.init()
    (leafValidity, authorityValidity) = (.seconds(leaf), .seconds(authority))
    guard objection == nil else { return nil }
  }

  var json: JSONValue {
    [
      "leafSeconds": .number(JSONNumber(leafValidity.components.seconds)),
      "authoritySeconds": .number(JSONNumber(authorityValidity.components.seconds)),
    ]
  }
}
