import Base
import Cryptography
import Linux
import NetworkModel
import NodeNetworkCore

/// Manages the certificate and key files in haproxy's directory. A single file that haproxy cannot
/// load would prevent it from starting, so each file is validated before it gets its final name.
struct CertificateDirectory: Sendable {
  private let haproxy: HAProxy
  private var results: ValidationResults = [:]

  typealias ValidationResults = [IngressRecord.Certificate: RouteTable.CertificateStatus]

  private static let fallbackValidity = Duration.seconds(10 * 365 * 86_400)

  init(_ haproxy: HAProxy) {
    self.haproxy = haproxy
  }

  /// Writes the files for these certificates and the fallback certificate, and removes all others.
  mutating func syncFiles(_ desired: Set<IngressRecord.Certificate>) throws -> ValidationResults {
    let present = Set(try Files.list(haproxy.directory).filter { $0.hasSuffix(".pem") })
    if !present.contains(HAProxyFiles.fallbackCertificate) { try createFallbackCertificate() }
    results = results.filter { certificate, result in
      if case .usable(let file) = result, !present.contains(file) { return false }
      return desired.contains(certificate)
    }
    for certificate in desired where results[certificate] == nil {
      results[certificate] = try validateAndWrite(certificate)
    }
    var unused = present.subtracting([HAProxyFiles.fallbackCertificate])
    for case .usable(let file) in results.values { unused.remove(file) }
    for file in unused { try Files.removeTree(haproxy.filePath(file)) }
    return results
  }

  private func createFallbackCertificate() throws {
    let (now, validity) = (Machine.wallTime(), Self.fallbackValidity)
    let authority = try CertificateAuthority.create(
      commonName: "Keelson ingress", now: now, validity: validity)
    let issued = try authority.issue(
      CertificateProfile(
        commonName: "Keelson ingress fallback", usage: .server, hostNames: ["ingress.invalid"],
        now: now, validity: validity))
    try Files.replace(
      haproxy.filePath(HAProxyFiles.fallbackCertificate),
      with: Self.encodePEM([issued.certificate], issued.key))
  }

  private func validateAndWrite(_ certificate: IngressRecord.Certificate) throws
    -> RouteTable.CertificateStatus
  {
    let pem: Bytes
    var field = certificate.key == nil ? "ca.crt" : "tls.crt"
    do throws(CryptoError) {
      let chain = try Certificate.parseAll(inPEM: Base64.decode(certificate.chain) ?? Bytes())
      field = "tls.key"
      let key = try certificate.key.map { text throws(CryptoError) in
        try PrivateKey(pem: Base64.decode(text) ?? Bytes())
      }
      guard key.map(chain[0].belongs) != false else {
        return .rejected(reason: "tls.key does not match the first certificate in tls.crt")
      }
      pem = try Self.encodePEM(chain, key)
    } catch {
      return .rejected(reason: "\(field): \(error)")
    }
    // The name is a hash of the contents, so rotating a certificate changes the route table.
    let file = Hex.encode(Digest.hash(pem, .sha256)) + ".pem"
    if Files.exists(haproxy.filePath(file)) { return .usable(file: file) }
    let trialPath = haproxy.filePath("trial.pem")
    try Files.replace(trialPath, with: pem)
    let check = HAProxyFiles.validationConfiguration(
      of: "trial.pem", isAuthority: certificate.key == nil)
    guard try haproxy.isValidConfiguration(check) else {
      try Files.remove(trialPath)
      return .rejected(
        reason: "haproxy cannot load the certificate; its key or signature may be too weak")
    }
    try Files.rename(trialPath, to: haproxy.filePath(file))
    return .usable(file: file)
  }

  /// Re-encodes the chain and the key, so that no other content of a Secret reaches haproxy.
  private static func encodePEM(_ chain: [Certificate], _ key: PrivateKey?) throws(CryptoError)
    -> Bytes
  {
    var bytes: [UInt8] = []
    for certificate in chain { bytes += try certificate.pem().array }
    return Bytes(bytes + (try key?.pem().array ?? []))
  }
}
