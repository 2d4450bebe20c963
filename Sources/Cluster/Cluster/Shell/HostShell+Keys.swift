import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

extension HostShell {
  private static let settingsContext = Bytes("settings")

  private var pki: PKIDirectory { PKIDirectory(cluster: directory) }

  func perform(_ effect: KeyEffect, _ state: inout HostState) throws {
    let environment = state.files.environment
    switch effect {
    case .generateNonce: state.nonce = Hex.encode(SecureRandom.bytes(32))
    case .sync(let plan, let options):
      state.certificates.outcome = try CertificateSync(
        plan: plan, directory: directory, options: options
      ).run()
    case .stage(let plan, let current, let options):
      try stage(current, of: plan, options, &state.certificates)
    case .createCAs(let plan): try createCAs(of: plan)
    case .readCAs: state.certificates.authorities = try SharedCAs.load(in: directory)
    case .saveCAs(let authorities, let replacesNewer):
      try authorities.save(in: directory, replacesNewer: replacesNewer)
    case .verifyCAs(let authorities):
      if let key = try SymmetricKey.readClusterKey(in: directory) {
        _ = try authorities.signingCAs(key: key)
      }
    case .readRotations(let plan):
      state.certificates.rotations = try directory.withFilesLocked {
        try plan.domains.compactMap { try TrustDomainCAs(reading: $0, from: pki)?.rotationState }
      }
    case .checkRenewal(let plan):
      let leaves = LeafCertificateSpec.all(of: plan, in: environment)
      let complete = try nextRenewal(of: leaves, plan)
      state.certificates.hasAllNames = complete != nil
      state.certificates.nextRenewal =
        try complete ?? nextRenewal(of: leaves.compactMap(requiredPart), plan)
    case .checkIssuers(let plan):
      try checkIssuers(of: LeafCertificateSpec.all(of: plan, in: environment), &state.certificates)
    case .parseCAs(let pem):
      state.certificates.offered = try Certificate.parseAll(inPEM: Bytes(pem)).map {
        ($0.fingerprint, try $0.pem(), $0.lifetime.start)
      }
    case .writeDenyLists(let plan): try HostDenyLists(plan: plan, environment: environment).write()
    case .generateKeys:
      let keys = (host: try PrivateKey.generate(), dns: try PrivateKey.generate())
      newKeys = keys
      state.certificates.publicKeys = HostPublicKeys(
        host: try PublicKey(of: keys.host).pem().text, dns: try PublicKey(of: keys.dns).pem().text)
    case .checkPublicKeys(let keys):
      do {
        for pem in [keys.host, keys.dns].compactMap(\.self) { _ = try PublicKey(pem: Bytes(pem)) }
      } catch {
        throw HostList.Rejection("the publicKey in the request is invalid: \(error)")
      }
    case .issue(let leaves, let keys, let authorities, let validity):
      let signers = try authorities.signingCAs(key: try .requireClusterKey(in: directory))
      state.certificates.issued = try leaves.reduce(into: [:]) { issued, leaf in
        guard let key = leaf.isForDNS ? keys.dns : keys.host else { return }
        let profile = leaf.profile(at: Machine.wallTime(), validity: validity)
        issued[leaf.name] = try signers[leaf.domain]?.issue(
          profile, for: PublicKey(pem: Bytes(key))
        ).pem().text
      }
    case .saveLeaves(let plan, let issued):
      try save(issued, for: LeafCertificateSpec.all(of: plan, in: environment))
    case .seal:
      state.contents = try SymmetricKey.requireClusterKey(in: directory).seal(
        state.contents ?? Bytes(), context: Self.settingsContext)
    case .unseal:
      state.contents = try SymmetricKey.requireClusterKey(in: directory).open(
        state.contents ?? Bytes(), context: Self.settingsContext)
    case .hash: state.contents = Bytes(Hex.encode(Digest.hash(state.contents ?? Bytes(), .sha256)))
    }
  }

  private func save(_ issued: [String: String], for leaves: [LeafCertificateSpec]) throws {
    try directory.withFilesLocked {
      for leaf in leaves {
        guard let pem = issued[leaf.name], let key = leaf.isForDNS ? newKeys?.dns : newKeys?.host
        else { continue }
        try pki.write(
          CertifiedKey(certificate: try Certificate(pem: Bytes(pem)), key: key), as: leaf.name)
      }
    }
  }

  private func createCAs(of plan: ClusterPlan) throws {
    var options = CertificateSyncOptions()
    (options.createsMissingCAs, options.scope) = (true, .authorities)
    _ = try CertificateSync(plan: plan, directory: directory, options: options).run()
    try Files.update(
      directory.clusterKey, to: Bytes(Hex.encode(SecureRandom.bytes(SymmetricKey.byteCount)) + "\n")
    )
    try SharedCAs(
      of: plan, in: directory, key: try .requireClusterKey(in: directory), generation: 1
    ).save(in: directory)
  }

  /// Uses a staging directory, so that the CAs change atomically.
  private func stage(
    _ current: SharedCAs, of plan: ClusterPlan, _ options: CertificateSyncOptions,
    _ result: inout HostState.Certificates
  ) throws {
    let staging = try ClusterDirectory("\(directory.run)/draft-\(Machine.processID)")
    let key = try SymmetricKey.requireClusterKey(in: directory)
    let staged = Result {
      try staging.create()
      try current.writeCAFiles(into: staging, key: key)
      let outcome = try CertificateSync(plan: plan, directory: staging, options: options).run()
      return (
        outcome, try SharedCAs(of: plan, in: staging, key: key, generation: current.generation + 1)
      )
    }
    try Files.removeTree(staging.path)
    (result.outcome, result.authorities) = try staged.get()
  }

  /// Returns the names without which a certificate does not work. The DNS server uses its node's
  /// certificate until it has its own.
  private func requiredPart(of leaf: LeafCertificateSpec) throws -> LeafCertificateSpec? {
    if leaf.isForDNS, try pki.readLeafCertificate(leaf.name) == nil { return nil }
    var required = leaf
    required.hostUID = nil
    if leaf.name.hasPrefix("agents/") { required.addresses = [] }
    return required
  }

  /// Returns nil if a certificate must be renewed now.
  private func nextRenewal(of leaves: [LeafCertificateSpec], _ plan: ClusterPlan) throws
    -> WallTime?
  {
    var due = WallTime(milliseconds: .max)
    for leaf in leaves {
      guard let existing = try pki.readLeafCertificate(leaf.name),
        let signer = try pki.readCertificates(leaf.domain.caName).first,
        leaf.isSatisfied(
          by: existing, signer: signer, at: Machine.wallTime(),
          validity: plan.certificateValidity.leafValidity)
      else { return nil }
      due = min(due, existing.lifetime.renewalTime)
    }
    return due
  }

  private func checkIssuers(
    of leaves: [LeafCertificateSpec], _ result: inout HostState.Certificates
  ) throws {
    (result.hasHostUID, result.usesCurrentSigners) = (true, true)
    for leaf in leaves {
      let (certificate, signer) = (
        try pki.readCertificates(leaf.name).first,
        try pki.readCertificates(leaf.domain.caName).first
      )
      if let uid = leaf.hostUID,
        certificate?.covers(hostName: LeafCertificateSpec.hostName(ofUID: uid)) != true
      {
        result.hasHostUID = false
      }
      if signer.flatMap({ certificate?.isSigned(by: $0) }) != true {
        result.usesCurrentSigners = false
      }
    }
  }
}
