import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// The CAs of one trust domain, as stored in its files.
///
///     X-ca.crt        all trusted CAs, the signer first
///     X-ca.key        the signer's key
///     X-ca-next.key   the successor's key, while there is one
///
/// The keys determine the role of each certificate. Each step therefore takes effect with one
/// rename, and a crash leaves the files in the state either before or after the step.
struct TrustDomainCAs {
  let domain: TrustDomain
  private(set) var signer: CertificateAuthority
  private(set) var successor: CertificateAuthority?
  private(set) var predecessors: [Certificate] = []
  private let files: PKIDirectory

  /// Reads the trust domain's files, and returns nil if it has none yet. Throws if only the
  /// certificate or only the key exists, because the other file may be recoverable.
  init?(reading domain: TrustDomain, from files: PKIDirectory) throws {
    let name = domain.caName
    let (path, keyPath) = (files.cluster.certificateFile(name), files.cluster.privateKeyFile(name))
    let advice =
      "restore \(name).crt and \(name).key from a backup, "
      + "or delete both files and run 'keelson up' to create a new CA"
    guard Files.exists(path) || Files.exists(keyPath) else { return nil }
    var trusted = try files.readCertificates(name, ifDamaged: advice)
    guard !trusted.isEmpty, let key = try files.readKey(name, ifDamaged: advice) else {
      throw CommandError("\(trusted.isEmpty ? path : keyPath) is missing", advice: advice)
    }
    func extractCA(_ key: PrivateKey) -> CertificateAuthority? {
      trusted.firstIndex { $0.belongs(to: key) }.map {
        CertificateAuthority(certificate: trusted.remove(at: $0), key: key)
      }
    }
    guard let signer = extractCA(key) else {
      throw CommandError(
        "the CA private key \(keyPath) does not match any certificate in \(path)", advice: advice)
    }
    (self.domain, self.files, self.signer) = (domain, files, signer)
    successor = try files.readKey(name + SharedCAs.successorSuffix).flatMap(extractCA)
    predecessors = trusted
  }

  init(
    creating domain: TrustDomain, in files: PKIDirectory, settings: CertificateValidity,
    now: WallTime
  ) throws {
    (self.domain, self.files) = (domain, files)
    signer = try .create(
      commonName: "keelson \(domain.title)", now: now, validity: settings.caValidity)
    try files.write(
      CertifiedKey(certificate: signer.certificate, key: signer.key), as: domain.caName)
  }

  var rotationState: CARotationState {
    CARotationState(
      signer: signer.certificate.lifetime, successor: successor?.certificate.lifetime,
      predecessors: predecessors.map(\.lifetime))
  }

  mutating func apply(_ step: CARotationState.Step, settings: CertificateValidity, now: WallTime)
    throws
  {
    let next = domain.caName + SharedCAs.successorSuffix
    switch step {
    case .introduce:
      // Some clients try only the first CA with a given name, so each CA has a unique name.
      let name = "keelson \(domain.title) \(Hex.zeroPadded(Machine.randomUInt64()).prefix(8))"
      let newCA = try CertificateAuthority.create(
        commonName: name, now: now, validity: settings.caValidity)
      try files.write(newCA.key, as: next)
      successor = newCA
    case .promote:
      guard let promoted = successor else { preconditionFailure("only a successor is promoted") }
      try files.move(
        files.cluster.privateKeyFile(next), to: files.cluster.privateKeyFile(domain.caName))
      predecessors.insert(signer.certificate, at: 0)
      (signer, successor) = (promoted, nil)
    case .retire(let index): predecessors.remove(at: index)
    case .withdraw:
      successor = nil
      try writeTrustBundle()
      return try Files.remove(files.cluster.privateKeyFile(next))
    }
    try writeTrustBundle()
  }

  /// Moves the signer to the front of the bundle after an interrupted promotion. The controller
  /// manager signs with the first certificate.
  func moveSignerFirst() throws {
    let first = try files.readCertificates(domain.caName).first
    if first?.belongs(to: signer.key) != true { try writeTrustBundle() }
  }

  private func writeTrustBundle() throws {
    let withKeys = [signer, successor].compactMap { $0?.certificate }
    try files.write(withKeys + predecessors, as: domain.caName)
  }
}
