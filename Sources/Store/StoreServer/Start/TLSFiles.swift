import Base
import Cryptography
import StoreServerCore

extension StoreConfiguration {
  /// The TLS settings of one port. The PEM files are read again when they change.
  public struct TLSFiles: Equatable, Sendable {
    let credentials: TLSCredentials
    /// The CAs that must have signed clients' certificates. If nil, no client certificate is
    /// requested.
    public let trustedCAs: String?
    let policy: TLSPolicy
    /// `--peer-client-cert-file` and `--peer-client-key-file`, for connections to other members.
    var outgoing: TLSCredentials?
    /// Set if the member generates `credentials` itself.
    var generated: GeneratedCertificate?
  }
}

extension StoreConfiguration.TLSFiles {
  static func declareFlags(_ flags: inout FlagSet) {
    flags.declare(
      "auto-tls", .boolean, help: "generate a self-signed certificate for the client port")
    flags.declare(
      "peer-auto-tls", .boolean,
      help: "generate a self-signed peer certificate; peers are not authenticated")
    flags.declare(
      "self-signed-cert-validity", .integer, default: "1",
      help: "validity period of generated certificates in years")
    flags.declare(
      "peer-client-cert-file", .text,
      help: "PEM client certificate for connections to other members")
    flags.declare(
      "peer-client-key-file", .text, help: "PEM private key for --peer-client-cert-file")
  }

  /// Reads the flags that start with `prefix`. Returns nil if no URL uses TLS; etcd also ignores
  /// the files then. A generated certificate is valid for `urls` and `advertised`.
  init?(
    _ values: FlagValues, prefix: String, urls: [MemberURL], advertised: [MemberURL] = []
  ) throws(ConfigurationError) {
    guard let secure = urls.first(where: \.isSecure) else { return nil }
    let access = AccessOptions(values: values)
    if let configured = try Self.certificateAndKey(values, prefix: prefix) {
      credentials = configured
    } else if prefix != "node-", values.boolean(prefix + "auto-tls") {
      let certificate = try Self.generatedCertificate(
        values, prefix: prefix, urls: urls + advertised)
      (credentials, generated) = (certificate.credentials, certificate)
    } else {
      throw .incompleteTLS(missing: "\(prefix)cert-file", because: "\(secure) is served with TLS")
    }
    let caFile = values.text(prefix + "trusted-ca-file")
    trustedCAs = caFile.isEmpty ? nil : caFile
    policy = try access.tlsPolicy(prefix: prefix)
    guard prefix == "peer-" else {
      if caFile.isEmpty, let flag = AccessOptions.clientFlags.first(where: access.isSet) {
        throw .incompleteTLS(
          missing: "trusted-ca-file", because: "--\(flag) needs a CA to verify client certificates")
      }
      return
    }
    outgoing = try Self.certificateAndKey(values, prefix: "peer-client-")
    if generated != nil, let flag = AccessOptions.peerFlags.first(where: access.isSet) {
      throw .unusable(
        access.flagNameAsGiven(flag),
        reason: "--peer-auto-tls cannot authenticate peers; use --peer-cert-file instead")
    }
    if generated == nil, caFile.isEmpty {
      throw .incompleteTLS(
        missing: "peer-trusted-ca-file", because: "members verify each other's certificates")
    }
  }

  /// Returns the certificate and key files from the flags with `prefix`, or nil if neither is set.
  /// Throws if only one is set.
  private static func certificateAndKey(
    _ values: FlagValues, prefix: String
  ) throws(ConfigurationError) -> TLSCredentials? {
    let flags = [prefix + "cert-file", prefix + "key-file"]
    guard let given = flags.first(where: { !values.text($0).isEmpty }) else { return nil }
    if let missing = flags.first(where: { values.text($0).isEmpty }) {
      throw .incompleteTLS(missing: missing, because: "--\(given) is set")
    }
    return TLSCredentials(
      certificateFile: values.text(flags[0]), privateKeyFile: values.text(flags[1]))
  }

  private static func generatedCertificate(
    _ values: FlagValues, prefix: String, urls: [MemberURL]
  ) throws(ConfigurationError) -> GeneratedCertificate {
    let (flag, yearsMax) = ("self-signed-cert-validity", 1000)
    let years = try StoreConfiguration.positiveFlagValue(flag, values)
    guard years <= yearsMax else { throw .tooLarge(flag: flag, max: yearsMax) }
    let parent =
      "\(StoreConfiguration.dataDirectory(values))/\(GeneratedCertificate.parentDirectory)"
    return GeneratedCertificate(
      directory: parent + (prefix.isEmpty ? "/client" : "/peer"),
      hosts: Set(urls.filter(\.isSecure).map(\.host)).sorted(), validityYears: years)
  }
}
