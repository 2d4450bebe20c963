import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// The files that make this host's servers reject the certificates of removed hosts. They are
/// generated from `HostMembershipHistory`, which a restore of the store does not change.
struct HostDenyLists {
  let plan: ClusterPlan
  let directory: ClusterDirectory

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
    var other = plan
    other.setMembership(
      HostMembership(
        host: Host(name: name, address: .loopback, roles: roles),
        hostNetwork: IPv4Range(.loopback, prefixLength: 32)))
    return LeafCertificateSpec.all(of: other, in: directory, withAddOns: false).filter(
      \.isRevocable)
  }
}

extension HostStore {
  /// Describes the access that a removed host has lost and the access that it retains.
  func revocationNotice(for host: Host, in directory: ClusterDirectory) async throws -> String {
    let records = try await records()
    let hosts = try records.allHosts(historyIn: directory)
    var lines = ["Its certificates are revoked, and its open connections are closed."]
    let servers = hosts.serversWithoutHostCertificates(records.reports).map(\.name)
    if host.roles.isServer, !servers.isEmpty {
      lines.append(
        "Warning: store and control plane certificates without a host uid stay valid until these "
          + "hosts have renewed theirs: " + servers.joined(separator: ", ") + ".")
    }
    if host.roles.contains(.controlPlane) {
      lines += [
        "The administrator's kubeconfig from \(host.name) is not revoked, because users may have "
          + "copies of it.",
        "\(host.name) has the CA private keys, so an attacker who controls it can issue new "
          + "certificates. Only a CA rotation protects against that, and only if the host is "
          + "disconnected from the network first. See 'keelson help host-changes'.",
      ]
    }
    return lines.joined(separator: "\n")
  }
}
