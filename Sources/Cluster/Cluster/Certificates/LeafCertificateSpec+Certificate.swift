import Base
import ClusterCore
import Cryptography

extension LeafCertificateSpec {
  static func all(of plan: ClusterPlan, in directory: ClusterDirectory) throws -> [Self] {
    all(of: plan, in: try HostEnvironment(of: plan, in: directory))
  }

  /// Returns the DNS name by which a deny list selects the client certificates of one host.
  static func hostName(ofUID uid: String) -> String { uid + CertificateDenyList.domain }

  private var allHostNames: [String] { hostNames + [hostUID].compactMap { $0.map(Self.hostName) } }

  func profile(at now: WallTime, validity: Duration) -> CertificateProfile {
    CertificateProfile(
      commonName: user, organizations: groups,
      usage: usage == .client ? .client : usage == .server ? .server : .both,
      hostNames: allHostNames, addresses: addresses, now: now, validity: validity)
  }

  /// Returns whether a certificate matches this specification, is signed by the current signer, and
  /// is not due for renewal.
  func isSatisfied(
    by certificate: Certificate, signer: Certificate, at now: WallTime, validity: Duration
  ) -> Bool {
    certificate.isSigned(by: signer) && addresses.allSatisfy(certificate.covers(address:))
      && (name == Self.hollowFile || allHostNames.allSatisfy(certificate.covers(hostName:)))
      && !certificate.lifetime.isRenewalDue(at: now, validity: validity)
  }
}
