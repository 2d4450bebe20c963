import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// The files that make this host's servers reject the certificates of removed hosts. They are
/// generated from `HostMembershipHistory`, which a restore of the store does not change.
struct HostDenyLists {
  let plan: ClusterPlan
  let environment: HostEnvironment

  private var directory: ClusterDirectory { environment.directory }

  /// Writes the deny lists, even if they are empty, because a server rechecks open connections only
  /// if its deny list file exists.
  func write() throws {
    try directory.withFilesLocked {
      let history = try HostMembershipHistory(in: directory)
      var empty = CertificateDenyList()
      empty.hostNames = history.removed.sorted().map(LeafCertificateSpec.hostName(ofUID:))
      var lists: [TrustDomain: CertificateDenyList] = [:]
      for revocation in history.revocations.values.sorted(by: { $0.time < $1.time }) {
        let backdating = CertificateProfile.backdating.milliseconds
        let limit = WallTime(milliseconds: revocation.time.milliseconds - backdating)
        for leaf in revokedLeafSpecs(revocation) {
          lists[leaf.domain, default: empty].commonNames[leaf.user] = limit
        }
      }
      for domain in plan.domains {
        let path = CertificateDenyList.path(
          forTrustedFile: plan.caBundlePath(domain, in: directory))
        try Files.update(path, to: (lists[domain] ?? empty).encoded, mode: 0o644)
      }
    }
  }

  private func revokedLeafSpecs(_ revocation: HostRevocation) -> [LeafCertificateSpec] {
    let hostLeaves = leafSpecs(ofHost: revocation.name, roles: revocation.roles)
    if revocation.includesSharedNames { return hostLeaves }
    // Find the CNs that all hosts share by generating the certificate specifications for a
    // placeholder host name.
    let shared = Set(leafSpecs(ofHost: "_", roles: revocation.roles).map(\.user))
    return hostLeaves.filter { !shared.contains($0.user) }
  }

  private func leafSpecs(ofHost name: String, roles: HostRoles) -> [LeafCertificateSpec] {
    let other = plan.assigned(to: Host(name: name, address: .loopback, roles: roles))
    return LeafCertificateSpec.all(of: other, in: environment, withAddOns: false).filter(
      \.isRevocable)
  }
}
