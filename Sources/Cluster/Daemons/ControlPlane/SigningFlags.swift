import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux
import ObjectRules
import Reconcilers

/// The controller manager's flags for signing certificates and tokens, named as in Kubernetes.
enum SigningFlags {
  private static let general = "cluster-signing"
  private static let tokenKey = "service-account-private-key-file"

  private static func flagPrefix(of signer: SigningRequest.Signer) -> String {
    switch signer {
    case .client: "\(general)-kube-apiserver-client"
    case .nodeClient: "\(general)-kubelet-client"
    case .nodeServing: "\(general)-kubelet-serving"
    }
  }

  static func declare(in flags: inout FlagSet) {
    let perSigner = SigningRequest.Signer.allCases.map {
      (flagPrefix(of: $0), "the signer \($0.rawValue)")
    }
    for (prefix, signer) in [
      (general, "any signer whose own --cluster-signing-*-cert-file flag is not set")
    ] + perSigner {
      flags.declare(
        "\(prefix)-cert-file", .text,
        help: "PEM CA certificate used to sign CertificateSigningRequests for \(signer)")
      flags.declare("\(prefix)-key-file", .text, help: "PEM private key for --\(prefix)-cert-file")
    }
    flags.declare(
      "\(general)-duration", .duration, default: "8760h",
      help: "maximum validity period of signed certificates")
    flags.declare(
      tokenKey, .text,
      help: "PEM private key used to sign the tokens in service account token Secrets")
  }

  static func tokenSigner(_ values: FlagValues) throws(InvalidFlagError) -> TokenSecretReconciler
    .Sign?
  {
    guard !values.text(tokenKey).isEmpty else { return nil }
    let signer = try parseFile(tokenKey, values) { try TokenSigner(PrivateKey(pem: $0)) }
    // On failure this returns nil, which the reconciler reports.
    return { try? signer.signToken(claims: $0) }
  }

  static func signers(_ values: FlagValues) throws(InvalidFlagError) -> CertificateSigners {
    var signers = CertificateSigners()
    signers.validityMax = values.duration("\(general)-duration")
    guard signers.validityMax > .zero else {
      throw InvalidFlagError("--\(general)-duration must be greater than 0s")
    }
    let fallback = try loadCA(general, values)
    for signer in SigningRequest.Signer.allCases {
      guard let signingCA = try loadCA(flagPrefix(of: signer), values) ?? fallback else { continue }
      signers.sign[signer] = { signingCA.sign($0) }
    }
    return signers
  }

  private static func loadCA(_ prefix: String, _ values: FlagValues) throws(InvalidFlagError)
    -> CertificateAuthority?
  {
    let (certificate, key) = ("\(prefix)-cert-file", "\(prefix)-key-file")
    guard values.text(certificate).isEmpty == values.text(key).isEmpty else {
      throw InvalidFlagError("--\(certificate) and --\(key) must be set together")
    }
    guard !values.text(key).isEmpty else { return nil }
    let authority = CertificateAuthority(
      certificate: try parseFile(certificate, values, Certificate.init(pem:)),
      key: try parseFile(key, values) { try PrivateKey(pem: $0) })
    guard authority.canSign else {
      throw InvalidFlagError(
        "--\(certificate): expected a CA certificate that matches the private key in --\(key)")
    }
    // The store treats a certificate's O as a role, so a user in the group `root` would get full
    // access.
    if !values.text("cert").isEmpty,
      authority.hasSigned(try parseFile("cert", values, Certificate.init(pem:)))
    {
      throw InvalidFlagError(
        "--\(certificate): this CA also signed the etcd client certificate (--cert), so any "
          + "certificate that it issues could grant access to the store (etcd); use a separate CA")
    }
    return authority
  }

  private static func parseFile<Value>(
    _ flag: String, _ values: FlagValues, _ parse: (Bytes) throws -> Value
  ) throws(InvalidFlagError) -> Value {
    let path = values.text(flag)
    return try InvalidFlagError.withContext("--\(flag): \(path)") { try parse(Files.read(path)) }
  }
}

extension CertificateAuthority {
  fileprivate func sign(_ request: CertificateSigners.CertificateTemplate) -> Result<
    Bytes, CertificateSigners.SigningError
  > {
    var grant = IssueOptions(
      usage: request.usages.contains("server auth") ? .server : .client, validity: request.validity)
    grant.subject = request.names.subject.map { ("2.5.4.\($0.number)", $0.text) }
    grant.alternativeNames = request.names.alternativeNamesDER
    if request.usages.contains("digital signature") { grant.keyUsages.append(.digitalSignature) }
    if request.usages.contains("key encipherment") { grant.keyUsages.append(.keyEncipherment) }
    do throws(CryptoError) {
      return .success(try issue(grant, forKeyOf: request.names.der).pem())
    } catch {
      return .failure(CertificateSigners.SigningError(error.description))
    }
  }
}
