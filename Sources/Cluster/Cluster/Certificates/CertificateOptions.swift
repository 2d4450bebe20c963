import Base
import ClusterCore
import CommandKit
import JSON

/// The flags of `up` that set certificate validity periods. Nil leaves a period unchanged.
struct CertificateOptions {
  private let leafValidity: Duration?
  private let caValidity: Duration?

  static func declare(in flags: inout FlagSet) {
    flags.declare(
      "certificate-validity", .duration, help: "validity period of certificates (default 8760h)")
    flags.declare("ca-validity", .duration, help: "validity period of new CAs (default 87600h)")
  }

  init(_ values: FlagValues) {
    func durationIfGiven(_ name: String) -> Duration? {
      values.isGiven(name) ? values.duration(name) : nil
    }
    leafValidity = durationIfGiven("certificate-validity")
    caValidity = durationIfGiven("ca-validity")
  }

  func apply(to settings: inout CertificateValidity) throws(InvalidFlagError) {
    if let leafValidity { settings.leafValidity = leafValidity }
    if let caValidity { settings.caValidity = caValidity }
    if let validationError = settings.validationError {
      let leaf = Self.formatDuration(settings.leafValidity)
      let authority = Self.formatDuration(settings.caValidity)
      throw InvalidFlagError(
        "cannot use --certificate-validity \(leaf) and --ca-validity \(authority): \(validationError)"
      )
    }
  }

  private static func formatDuration(_ time: Duration) -> String {
    let seconds = time.components.seconds
    return seconds % 3600 == 0 ? "\(seconds / 3600)h" : "\(seconds)s"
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
    [
      "leafSeconds": .number(JSONNumber(leafValidity.components.seconds)),
      "authoritySeconds": .number(JSONNumber(caValidity.components.seconds)),
    ]
  }
}
