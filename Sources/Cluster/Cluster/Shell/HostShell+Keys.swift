import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

extension HostShell {
  private static let settingsContext = Bytes("settings")

  private var pki: PKIDirectory { PKIDirectory(cluster: directory) }
  private var clusterKey: SymmetricKey { get throws { try .requireClusterKey(in: directory) } }

  func perform(_ effect: KeyEffect, _ state: inout HostState) throws {
    let (environment, contents) = (state.files.environment, state.contents ?? Bytes())
    let leaves = { LeafCertificateSpec.all(of: $0, in: environment) }
    switch effect {
    case .generateNonce: state.nonce = Hex.encode(SecureRandom.bytes(32))
    case .sync(let plan, let options):
      state.certificates.outcome = try CertificateSync.run(plan, in: directory, options)
    case .stage(let plan, let current, let options):
      try stage(current, of: plan, options, &state.certificates)
    case .createCAs(let plan): try createCAs(of: plan)
    case .readCAs: state.certificates.authorities = try SharedCAs.load(in: directory)
    case .saveCAs(let authorities, let replacesNewer):
      try authorities.save(in: directory, replacesNewer: replacesNewer)
    case .verifyCAs(let authorities):
      _ = try SymmetricKey.readClusterKey(in: directory).map(authorities.signingCAs)
    case .readRotations(let plan):
      state.certificates.rotations = try directory.withFilesLocked {
        try plan.domains.compactMap { try TrustDomainCAs(reading: $0, from: pki)?.rotationState }
      }
    case .checkRenewal(let plan):
      let complete = try nextRenewal(of: leaves(plan), plan)
      state.certificates.hasAllNames = complete != nil
      state.certificates.nextRenewal =
        try complete ?? nextRenewal(of: leaves(plan).compactMap(requiredPart), plan)
    case .checkIssuers(let plan): try checkIssuers(of: leaves(plan), &state.certificates)
    case .parseCAs(let pem):
      state.certificates.offered = try Certificate.parseAll(inPEM: Bytes(pem)).map {
        ($0.fingerprint, try $0.pem(), $0.lifetime.start)
      }
    case .writeDenyLists(let plan): try pki.writeDenyLists(of: plan, in: environment)
    case .generateKeys:
      let (host, dns) = (try PrivateKey.generate(), try PrivateKey.generate())
      newKeys = (host, dns)
      state.certificates.publicKeys =
        try (PublicKey(of: host).pem().text, PublicKey(of: dns).pem().text)
    case .checkPublicKeys(let keys):
      do {
        for pem in [keys.host, keys.dns].compactMap(\.self) { _ = try PublicKey(pem: Bytes(pem)) }
      } catch {
        throw HostList.Rejection("the publicKey in the request is invalid: \(error)")
      }
    case .issue(let specs, let keys, let authorities, let validity):
      let signers = try authorities.signingCAs(key: clusterKey)
      state.certificates.issued = try specs.reduce(into: [:]) { issued, leaf in
        guard let key = leaf.isForDNS ? keys.dns : keys.host else { return }
        let profile = leaf.profile(at: Machine.wallTime(), validity: validity)
        let certificate = try signers[leaf.domain]?.issue(profile, for: PublicKey(pem: Bytes(key)))
        issued[leaf.name] = try certificate?.pem().text
      }
    case .saveLeaves(let plan, let issued): try save(issued, for: leaves(plan))
    case .seal: state.contents = try clusterKey.seal(contents, context: Self.settingsContext)
    case .unseal: state.contents = try clusterKey.open(contents, context: Self.settingsContext)
    case .hash: state.contents = Bytes(Hex.encode(Digest.hash(contents, .sha256)))
    }
  }

  private func save(_ issued: [String: String], for leaves: [LeafCertificateSpec]) throws {
    try directory.withFilesLocked {
      for leaf in leaves {
        guard let pem = issued[leaf.name], let key = leaf.isForDNS ? newKeys?.dns : newKeys?.host
        else { continue }
        try pki.write(.init(certificate: Certificate(pem: Bytes(pem)), key: key), as: leaf.name)
      }
    }
  }

  private func createCAs(of plan: ClusterPlan) throws {
    _ = try CertificateSync.run(plan, in: directory, .creatingCAs)
    let digits = Hex.encode(SecureRandom.bytes(SymmetricKey.byteCount))
    try Files.update(directory.clusterKey, to: Bytes(digits + "\n"))
    try SharedCAs(of: plan, in: directory, key: clusterKey, generation: 1).save(in: directory)
  }

  /// Uses a staging directory, so that the CAs change atomically.
  private func stage(
    _ current: SharedCAs, of plan: ClusterPlan, _ options: CertificateSyncOptions,
    _ result: inout HostState.Certificates
  ) throws {
    let staging = try ClusterDirectory("\(directory.run)/draft-\(Machine.processID)")
    let key = try clusterKey
    let staged = Result {
      try staging.create()
      try current.writeCAFiles(into: staging, key: key)
      result.outcome = try CertificateSync.run(plan, in: staging, options)
      return try SharedCAs(of: plan, in: staging, key: key, generation: current.generation + 1)
    }
    try Files.removeTree(staging.path)
    result.authorities = try staged.get()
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
    let (now, validity) = (Machine.wallTime(), plan.certificateValidity.leafValidity)
    var due = WallTime(milliseconds: .max)
    for leaf in leaves {
      guard let existing = try pki.readLeafCertificate(leaf.name),
        let signer = try pki.readCertificates(leaf.domain.caName).first,
        leaf.isSatisfied(by: existing, signer: signer, at: now, validity: validity)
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
      let issued = try pki.readCertificates(leaf.name).first
      let signer = try pki.readCertificates(leaf.domain.caName).first
      let uidName = leaf.hostUID.map(LeafCertificateSpec.hostName)
      if let uidName, issued?.covers(hostName: uidName) != true { result.hasHostUID = false }
      if signer.flatMap({ issued?.isSigned(by: $0) }) != true { result.usesCurrentSigners = false }
    }
  }
}
