import Base
import ClusterCore
import CommandKit
import Crypto
import EventLoop
import Linux

/// Brings the certificates of any kind of host up to date. A host that has the CAs' keys signs for
/// itself, and another one asks a registrar.
struct HostUpkeep {
  let plan: ClusterPlan
  let folder: ClusterDirectory
  let loop: EventLoop

  typealias Outcome = CertificateUpkeep.Outcome

  private var files: PKIDirectory { PKIDirectory(cluster: folder) }

  /// Replaces the leaves that are due, or all. It takes no step of a rollover that other hosts
  /// would have to know of.
  func run(renewsAll: Bool = false) async throws -> Outcome {
    var upkeep = CertificateUpkeep(plan: plan, folder: folder, renewsAll: renewsAll)
    guard plan.membership != nil else { return try upkeep.run() }
    try SharedAuthorities.kept(in: folder)?.keep(in: folder)
    try HostDenyLists(plan: plan, folder: folder).write()
    if plan.roles.contains(.controlPlane) {
      upkeep.scope = .leaves
      return try upkeep.run()
    }
    var outcome = Outcome()
    // A control plane host of an older release omits the address from a node's serving certificate,
    // and the host's uid from client certificates.
    let isDue = try renewsAll || nextRenewal(requiresAllNames: false) == nil
    if try isDue || nextRenewal() == nil {
      do {
        outcome.made = try await BootstrapClient(folder: folder, loop: loop).renew(plan)
      } catch {
        // Otherwise the certificates still work, and the next check requests the names again.
        if isDue { throw error }
      }
    }
    guard let due = try nextRenewal(requiresAllNames: false) else {
      throw CommandError(
        "the certificates that were just issued to this host are already due for renewal",
        advice: "check that the clocks of this host and the control plane hosts are correct")
    }
    outcome.nextDue = due
    return outcome
  }

  /// Returns nil if a certificate must be renewed now.
  private func nextRenewal(requiresAllNames: Bool = true) throws -> WallTime? {
    let (now, validity) = (Machine.wallTime(), plan.certificateTerms.leafValidity)
    var due = WallTime(milliseconds: .max)
    for var leaf in Leaf.all(of: plan, in: folder) {
      if !requiresAllNames, leaf.name.hasPrefix("agents/") { leaf.addresses = [] }
      if !requiresAllNames { leaf.hostNames.removeAll { $0.hasSuffix(bytes: DenyList.domain) } }
      guard let known = try files.leaf(leaf.name),
        let signer = try files.certificates(leaf.door.authority).first,
        leaf.isMet(by: known, signer: signer, at: now, validity: validity)
      else { return nil }
      due = min(due, known.lifetime.renewal)
    }
    return due
  }

  /// Returns when one of the authorities has to take its next step.
  func nextStep() throws -> WallTime {
    let (now, terms) = (Machine.wallTime(), plan.certificateTerms)
    let times = try folder.withFilesLocked {
      try plan.doors.compactMap { try TrustDomainAuthorities(reading: $0, from: files)?.succession }
    }.map { $0.step(at: now, under: terms) == nil ? $0.next(under: terms).due : now }
    return times.min() ?? WallTime(milliseconds: .max)
  }

  /// Takes the steps of rollovers that are due, and the next one of each of `doors`. Several hosts
  /// take them in the store, where every keeper sees them.
  func rotate(_ doors: Set<TrustDomain>) async throws -> Outcome {
    guard plan.membership != nil else {
      return try CertificateUpkeep(plan: plan, folder: folder, rotated: doors).run()
    }
    try plan.requireControlPlane()
    let key = try SymmetricKey.ofControlHost(in: folder)
    // A host whose clock is far off fails at another host's member, and so ends nobody's CAs.
    let elsewhere = plan.otherEndpoints
    let store = HostStore(
      try StoreAccess(plan: plan, folder: folder, loop: loop)
        .client(elsewhere.isEmpty ? plan.endpoints : elsewhere))
    return try await store.closing {
      let (present, revision) = try await store.authorities()
      let (outcome, next) = try draft(from: present, key: key, rotating: doors)
      guard !outcome.steps.isEmpty else {
        try present.keep(in: folder)
        return outcome
      }
      guard try await store.replace(authoritiesOf: revision, with: next) else {
        throw CommandError(
          "cannot update the CA certificates: another host was updating them at the same time",
          advice: "check the current state with 'keelson certs'")
      }
      try next.keep(in: folder)
      _ = try await run()
      return outcome
    }
  }

  /// The steps are taken in a folder apart, since they count only once the store has them.
  private func draft(
    from present: SharedAuthorities, key: SymmetricKey, rotating doors: Set<TrustDomain>
  ) throws -> (Outcome, SharedAuthorities) {
    let apart = try ClusterDirectory("\(folder.run)/draft-\(Machine.processID)")
    let result = Result {
      try apart.make()
      try present.unpack(into: apart, key: key)
      let outcome = try CertificateUpkeep(
        plan: plan, folder: apart, rotated: doors, scope: .authorities
      ).run()
      let next = try SharedAuthorities(
        of: plan, in: apart, key: key, generation: present.generation + 1)
      return (outcome, next)
    }
    try Files.removeTree(apart.path)
    return try result.get()
  }
}
