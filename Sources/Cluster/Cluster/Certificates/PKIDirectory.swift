import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// Reads and writes the files in a cluster's `pki` directory. Only a key's owner can read it.
///
/// Every failure is a `CommandError` that names the file.
struct PKIDirectory {
  let cluster: ClusterDirectory

  private static let deletionAdvice = "delete the file so that it is regenerated"
  private static let bundles = ParsedFileCache { try Certificate.parseAll(inPEM: $0) }
  private static let keys = ParsedFileCache { try PrivateKey(pem: $0) }

  /// Reads the certificates in one file. Returns none if the file is missing.
  func readCertificates(_ name: String, ifDamaged advice: String = deletionAdvice) throws
    -> [Certificate]
  {
    try Self.bundles.read(cluster.certificateFile(name), ifDamaged: advice) ?? []
  }

  func readKey(_ name: String, ifDamaged advice: String = deletionAdvice) throws -> PrivateKey? {
    try Self.keys.read(cluster.privateKeyFile(name), ifDamaged: advice)
  }

  /// Reads a leaf certificate. Returns nil if it or its key is missing or damaged, or if they do
  /// not match. Such a certificate can be issued again without loss.
  func readLeafCertificate(_ name: String) throws -> Certificate? {
    guard let leaf = try Self.bundles.read(cluster.certificateFile(name), ifDamaged: nil)?.first,
      let key = try Self.keys.read(cluster.privateKeyFile(name), ifDamaged: nil)
    else { return nil }
    return leaf.belongs(to: key) ? leaf : nil
  }

  func write(_ certificates: [Certificate], as name: String) throws {
    try writeFile(cluster.certificateFile(name), mode: 0o644) {
      Bytes(joining: try certificates.map { try $0.pem() })
    }
  }

  func write(_ key: PrivateKey, as name: String) throws {
    try writeFile(cluster.privateKeyFile(name), mode: 0o600, key.pem)
  }

  /// Replaces a leaf and its key. `TLSContext` relies on the order of these steps to find a
  /// matching pair at any time. Other readers hold the lock of `withFilesLocked`.
  func write(_ pair: CertifiedKey, as name: String) throws {
    let pendingName = name + TLSCredentials.pendingSuffix
    try write(pair.key, as: pendingName)
    // The component that uses the key must be able to read its replacement.
    if let old = try? Files.status(cluster.privateKeyFile(name)), old.owner != Machine.userID {
      try Files.setOwner(cluster.privateKeyFile(pendingName), user: old.owner, group: old.group)
    }
    try write([pair.certificate], as: pendingName)
    try move(cluster.privateKeyFile(pendingName), to: cluster.privateKeyFile(name))
    try move(cluster.certificateFile(pendingName), to: cluster.certificateFile(name))
  }

  /// Completes a replacement that was interrupted between its two renames. This matters for a
  /// certificate that is needed to request its own renewal.
  func finishInterruptedReplacement(of name: String) throws {
    let pending = cluster.credentials(name + TLSCredentials.pendingSuffix)
    try cluster.withFilesLocked {
      if Files.exists(pending.certificateFile), !Files.exists(pending.privateKeyFile) {
        try move(pending.certificateFile, to: cluster.certificateFile(name))
      }
    }
  }

  func move(_ source: String, to target: String) throws {
    try CommandError.withContext("cannot replace \(target)") {
      try Files.rename(source, to: target)
    }
  }

  /// Creates the service account signing key and its public key if either is missing.
  func ensureServiceAccountKey() throws {
    let name = LeafCertificateSpec.serviceAccountKey
    let existing = try readKey(name)
    if existing != nil, Files.exists(cluster.publicKeyFile(name)) { return }
    let key = try existing ?? PrivateKey.generate()
    try write(key, as: name)
    try writeFile(cluster.publicKeyFile(name), mode: 0o644) { try PublicKey(of: key).pem() }
  }

  /// Writes the files that make this host's servers reject the certificates of removed hosts. Empty
  /// lists are written too, because a server rechecks open connections only if its file exists.
  func writeDenyLists(of plan: ClusterPlan, in environment: HostEnvironment) throws {
    try cluster.withFilesLocked {
      // Unlike the store's records, the history is not changed by a restore.
      let history = try HostMembershipHistory(in: cluster)
      var empty = CertificateDenyList()
      empty.hostNames = history.removed.sorted().map(LeafCertificateSpec.hostName(ofUID:))
      var lists: [TrustDomain: CertificateDenyList] = [:]
      for revocation in history.revocations.values.sorted(by: { $0.time < $1.time }) {
        let limit = revocation.time.later(by: .zero - CertificateProfile.backdating)
        for leaf in LeafCertificateSpec.revoked(by: revocation, in: plan, environment) {
          lists[leaf.domain, default: empty].commonNames[leaf.user] = limit
        }
      }
      for domain in plan.domains {
        let path = CertificateDenyList.path(forTrustedFile: plan.caBundlePath(domain, in: cluster))
        try Files.update(path, to: (lists[domain] ?? empty).encoded, mode: 0o644)
      }
    }
  }

  private func writeFile(_ path: String, mode: UInt32, _ encode: () throws -> Bytes) throws {
    try CommandError.withContext("cannot write \(path)") {
      try Files.makeDirectories(Files.directory(of: path))
      try Files.replace(path, with: try encode(), mode: mode)
    }
  }
}

extension ClusterDirectory {
  /// The paths of a certificate and its key by name, such as `clients/root`.
  func credentials(_ name: String) -> TLSCredentials {
    TLSCredentials(certificateFile: certificateFile(name), privateKeyFile: privateKeyFile(name))
  }
}

extension Certificate {
  /// The lifetime from the time of issue. `notBefore` is earlier, to tolerate clock skew.
  var lifetime: CertificateLifetime {
    CertificateLifetime(start: notBefore.later(by: CertificateProfile.backdating), end: notAfter)
  }
}
