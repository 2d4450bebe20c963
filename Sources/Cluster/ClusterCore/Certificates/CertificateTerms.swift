/// How long a cluster's new certificates last.
public struct CertificateTerms: Hashable, Sendable {
  public var leafValidity = Self.day * 365
  public var authorityValidity = Self.day * 3650

  private static let day = Duration.seconds(86_400)

  public init() {}

  /// Says why a cluster cannot live by these terms, or is nil where it can.
  public var objection: String? {
    if leafValidity < .seconds(10) { return "a certificate must last 10s at least" }
    if authorityValidity > Self.day * 36_500 { return "a CA may last 100 years at most" }
    // A successor is known for one leaf's validity, from 8 to 11 twelfths of its predecessor's
    // life.
    if authorityValidity < leafValidity * 4 {
      return "a CA must last four times as long as a certificate, so that it can roll over"
    }
    return nil
  }
}
