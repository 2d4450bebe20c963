import Base
import Cryptography
import EventLoop
import Linux

/// A certificate for `--auto-tls` or `--peer-auto-tls`, kept in the data directory under etcd's
/// file names. The certificate file includes its own CA, so clients can use it as `--cacert`.
struct GeneratedCertificate: Equatable, Sendable {
  let directory: String
  let hosts: [String]
  let validityYears: Int

  static let parentDirectory = "fixtures"
  /// A certificate that expires within this time is replaced at startup.
  private static let renewalMargin = Duration.seconds(30 * 86_400)

  var credentials: TLSCredentials {
    TLSCredentials(certificateFile: directory + "/cert.pem", privateKeyFile: directory + "/key.pem")
  }

  /// Writes new files, unless the existing ones are valid for all hosts.
  func generateIfNeeded(_ logger: Logger) throws(StartError) {
    guard (try? isUsable()) != true else { return }
    let (certificate, key): (Bytes, Bytes)
    do {
      (certificate, key) = try generate()
    } catch {
      throw .tls(error)
    }
    do {
      try Files.makeDirectories(directory)
      try Files.replace(credentials.privateKeyFile, with: key)
      try Files.replace(credentials.certificateFile, with: certificate)
    } catch {
      throw .dataDirectory(directory, error)
    }
    logger.warn("generated a self-signed certificate", ["file": credentials.certificateFile])
  }

  private func isUsable() throws -> Bool {
    let certificate = try Certificate(pem: Files.read(credentials.certificateFile))
    let remaining = certificate.notAfter.milliseconds - Machine.wallTime().milliseconds
    return try certificate.belongs(to: PrivateKey(pem: Files.read(credentials.privateKeyFile)))
      && remaining > Self.renewalMargin.milliseconds
      && hosts.allSatisfy { certificate.covers(address: $0) || certificate.covers(hostName: $0) }
  }

  private func generate() throws(CryptoError) -> (certificate: Bytes, key: Bytes) {
    let (now, validity) = (Machine.wallTime(), Duration.seconds(validityYears * 365 * 86_400))
    let ca = try CertificateAuthority.create(
      commonName: "keelson-auto-tls-ca", now: now, validity: validity)
    let issued = try ca.issue(
      CertificateProfile(
        commonName: "keelson-auto-tls", usage: .both,
        hostNames: hosts.filter { SocketHost($0) == nil },
        addresses: hosts.filter { SocketHost($0) != nil }, now: now, validity: validity))
    let chain = [try issued.certificate.pem(), try ca.certificate.pem()]
    return (Bytes(joining: chain), try issued.key.pem())
  }
}
