import Base
import ClusterCore

/// Certificates without cryptography. A cluster has one trust domain, and a host one certificate.
extension SimulatedCluster {
  mutating func perform(_ effect: KeyEffect, on host: Int, _ state: inout HostState) throws {
    let (now, disk) = (clock(on: host).wall, hosts[host].disk)
    switch effect {
    case .generateNonce: state.nonce = Self.digits(of: nextID())
    case .sync(let plan, let options):
      guard let signer = bundle(of: disk.authorities)?.signer,
        signer.lifetime.start.milliseconds - 3_600_000 <= now.milliseconds
      else {
        throw CommandError("the CA is missing or not valid yet")
      }
      if options.renewsAll || nextRenewal(on: host, plan) == nil {
        try willWrite(on: host)
        hosts[host].disk.certificate = SimulatedCertificate(
          signer: signer, uid: plan.membership?.host.uid ?? "",
          lifetime: .init(from: now, for: plan.certificateValidity.leafValidity))
      }
      state.certificates.outcome = CertificateOutcome()
      state.certificates.outcome.nextDue = nextRenewal(on: host, plan) ?? now
    case .stage(let plan, let current, let options):
      try stage(current, of: plan, options, on: host, &state.certificates)
    case .createCAs(let plan):
      try willWrite(on: host)
      let signer = SimulatedCA(
        id: nextID(), lifetime: .init(from: now, for: plan.certificateValidity.caValidity))
      let authorities = share(
        bundle(of: disk.authorities) ?? SimulatedCABundle(signer: signer), generation: 1)
      hosts[host].disk.authorities = authorities
      hosts[host].disk.set(SimulatedMachine.directory.clusterKey, to: Bytes("key"))
    case .readCAs: state.certificates.authorities = disk.authorities
    case .saveCAs(let authorities, let replacesNewer):
      guard authorities != disk.authorities,
        replacesNewer || authorities.generation >= disk.authorities?.generation ?? 0
      else { return }
      try willWrite(on: host)
      hosts[host].disk.authorities = authorities
    case .readRotations:
      state.certificates.rotations = bundle(of: disk.authorities).map { [$0.rotationState] } ?? []
    case .checkRenewal(let plan): state.certificates.nextRenewal = nextRenewal(on: host, plan)
    case .checkIssuers:
      state.certificates.usesCurrentSigners =
        disk.certificate?.signer == bundle(of: disk.authorities)?.signer
    case .parseCAs(let text):
      state.certificates.offered = (Int(text).map { bundles[$0].all } ?? []).map {
        (Self.digits(of: $0.id), Bytes("\($0.id)"), $0.lifetime.start)
      }
    case .issue(let leaves, _, let authorities, let validity):
      state.certificates.issued = [:]
      guard let uid = leaves.compactMap(\.hostUID).first,
        let signer = bundle(of: authorities)?.signer
      else { return }
      certificates.append(
        SimulatedCertificate(signer: signer, uid: uid, lifetime: .init(from: now, for: validity)))
      state.certificates.issued = [LeafCertificateSpec.hostFile: "\(certificates.count - 1)"]
    case .saveLeaves(_, let issued):
      guard let index = issued.values.first.flatMap({ Int($0) }) else { return }
      try willWrite(on: host)
      hosts[host].disk.certificate = certificates[index]
    case .verifyCAs, .writeDenyLists, .generateKeys, .checkPublicKeys, .seal, .unseal, .hash: break
    }
  }

  /// Returns nil unless the host's certificate is from the current signer and not due for renewal.
  func nextRenewal(on host: Int, _ plan: ClusterPlan) -> WallTime? {
    guard let certificate = hosts[host].disk.certificate,
      certificate.signer == bundle(of: hosts[host].disk.authorities)?.signer,
      certificate.uid == plan.membership?.host.uid,
      !certificate.lifetime.isRenewalDue(
        at: clock(on: host).wall, validity: plan.certificateValidity.leafValidity)
    else { return nil }
    return certificate.lifetime.renewalTime
  }

  private mutating func stage(
    _ current: SharedCAs, of plan: ClusterPlan, _ options: CertificateSyncOptions, on host: Int,
    _ result: inout HostState.Certificates
  ) throws {
    guard var next = bundle(of: current) else { return }
    var rotation = CARotationPlan(now: clock(on: host).wall, validity: plan.certificateValidity)
    (rotation.hosts, rotation.isForced, rotation.bug) = (options.hosts, options.isForced, bug)
    let steps =
      options.replacesInvalid
      ? rotation.replacementSteps(from: next.rotationState)
      : try rotation.steps(from: next.rotationState, isRequested: !options.rotated.isEmpty)
    for step in steps {
      next.apply(
        step,
        created: SimulatedCA(
          id: nextID(),
          lifetime: .init(from: rotation.now, for: plan.certificateValidity.caValidity)))
    }
    if steps.contains(.promote) {
      hasPassedRotationDeadline =
        !options.replacesInvalid && options.rotated.isEmpty && !options.hosts.pending.isEmpty
        || hasPassedRotationDeadline
    }
    result.outcome = CertificateOutcome()
    result.outcome.steps = steps.map { (.common, $0) }
    result.authorities = share(next, generation: current.generation + 1)
  }

  private mutating func share(_ bundle: SimulatedCABundle, generation: Int64) -> SharedCAs {
    bundles.append(bundle)
    return SharedCAs(
      generation: generation, trusted: ["ca": "\(bundles.count - 1)"], sealedKeys: Bytes())
  }

  /// Returns 64 hexadecimal digits that begin with the number.
  static func digits(of number: Int) -> String {
    let digits = String(String(Hex.zeroPadded(UInt64(number)).reversed()))
    return digits + digits + digits + digits
  }
}
