public import Base
public import ObjectRules

/// The authorities that a process signs with. They are handed to the reconciler as functions, so
/// that it holds no key.
public struct CertificateSigners: Sendable {
  /// Requests to a signer that is missing here are left to others.
  public var sign: [SigningRequest.Signer: Sign] = [:]
  /// A request may ask for less, but not for more.
  public var validityMax = Duration.seconds(365 * 86_400)

  /// Returns the certificate as PEM.
  public typealias Sign = @Sendable (Template) -> Result<Bytes, SigningError>

  /// Describes a certificate that may be issued.
  public struct Template: Hashable, Sendable {
    public let names: RequestedNames
    /// They are spelled as in the request: `client auth`, `digital signature`.
    public let usages: [String]
    public let validity: ClosedRange<WallTime>
  }

  /// A request will never be signed; its condition `Failed` gets the message.
  public struct SigningError: Error, Hashable, Sendable {
    public let message: String

    public init(_ message: String) { self.message = message }
  }

  public init() {}
}
