public import Base
public import ObjectRules

/// The CAs that a process signs with. They are passed to the reconciler as functions, so that it
/// holds no private key.
public struct CertificateSigners: Sendable {
  /// The signing function for each signer. Requests for other signers are left to external signers.
  public var sign: [SigningRequest.Signer: Sign] = [:]
  /// The maximum validity. A request may specify a shorter one.
  public var validityMax = Duration.seconds(365 * 86_400)

  /// Returns the certificate as PEM.
  public typealias Sign = @Sendable (CertificateTemplate) -> Result<Bytes, SigningError>

  public struct CertificateTemplate: Hashable, Sendable {
    public let names: CertificateRequestNames
    /// The key usages as spelled in the request, such as `client auth` or `digital signature`.
    public let usages: [String]
    public let validity: ClosedRange<WallTime>
  }

  /// A permanent signing failure. The message goes into the request's `Failed` condition.
  public struct SigningError: Error, Hashable, Sendable {
    public let message: String

    public init(_ message: String) { self.message = message }
  }

  public init() {}
}
