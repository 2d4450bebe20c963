import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import Linux

/// Brings the certificates of any kind of host up to date. A host that has the CAs' keys signs for
/// itself, and another one asks a registrar.
struct HostUpkeep {
  let plan: ClusterPlan
  let folder: ClusterDirectory
  let loop: EventLoop

  typealias Outcome = CertificateUpkeep.Outcome

  /// The time that a requested rotation step waits for the hosts to apply the previous one.
  private static let pendingHostsTimeout = Duration.seconds(20)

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
        let signer = try files.certificates(leaf.domain.authority).first,
        leaf.isMet(by: known, signer: signer, at: now, validity: validity)
      else { return nil }
      due = min(due, known.lifetime.renewal)
    }
    return due
  }

  /// Returns when the next step of a CA rotation is due.
  func nextStep(hosts: RotationPlan.Hosts) throws -> WallTime {
    var rotation = RotationPlan(now: Machine.wallTime(), terms: plan.certificateTerms)
    rotation.hosts = hosts
    let times = try folder.withFilesLocked {
      try plan.domains.compactMap {
        try TrustDomainAuthorities(reading: $0, from: files)?.succession
      }
    }.map(rotation.nextTime)
    return times.min() ?? WallTime(milliseconds: .max)
  }

  /// Returns true if this host uses these CAs, and all its certificates are from their signers.
  func hasApplied(_ authorities: SharedAuthorities) throws -> Bool {
    guard try SharedAuthorities.kept(in: folder) == authorities else { return false }
    return try Leaf.all(of: plan, in: folder).allSatisfy { leaf in
      guard let signer = try files.certificates(leaf.domain.authority).first else { return false }
      return try files.certificates(leaf.name).first?.isSigned(by: signer) == true
    }
  }

  /// Takes the steps of CA rotations that are due, and the next step for each of `domains`. A
  /// multi-host cluster takes them in the store, where every host agent sees them.
  func rotate(_ domains: Set<TrustDomain>, isForced: Bool = false) async throws -> Outcome {
    guard plan.membership != nil else {
      return try CertificateUpkeep(plan: plan, folder: folder, rotated: domains).run()
    }
    try plan.requireControlPlane()
    // A host with a wrong clock cannot connect to another host's member, and so changes no CA.
    let elsewhere = plan.otherEndpoints
    let store = HostStore(
      try StoreAccess(plan: plan, folder: folder, loop: loop)
        .client(elsewhere.isEmpty ? plan.endpoints : elsewhere))
    let deadline = Machine.now() + Self.pendingHostsTimeout
    return try await store.closing {
      while true {
        do {
          return try await rotate(domains, isForced: isForced, in: store)
        } catch let pending as LifecycleError {
          guard Machine.now() < deadline else { throw CommandError(pending) }
          try await loop.sleep(for: .milliseconds(200))
        }
      }
    }
  }

  private func rotate(_ domains: Set<TrustDomain>, isForced: Bool, in store: HostStore) async throws
    -> Outcome
  {
    let (present, revision) = try await store.authorities()
    // This host must not miss a step either.
    try present.keep(in: folder)
    _ = try await run()
    var upkeep = try draftUpkeep()
    upkeep.rotated = domains
    upkeep.hosts = try await store.records().rotationHosts(of: plan, in: folder)
    upkeep.isForced = isForced
    let (outcome, next) = try run(upkeep, on: present)
    guard !outcome.steps.isEmpty else { return outcome }
    guard try await store.replace(authoritiesOf: revision, with: next) else {
      throw CommandError(
        "cannot update the CA certificates: another host was updating them at the same time",
        advice: "check the current state with 'keelson certs'")
    }
    try next.keep(in: folder)
    _ = try await run()
    return outcome
  }

  /// Replaces the CAs that are not valid now. The store cannot be reached with such CAs, so the
  /// host agent uploads the new ones later.
  func replaceInvalidAuthorities() async throws -> Outcome {
    guard plan.membership != nil else {
      return try CertificateUpkeep(plan: plan, folder: folder, replacesInvalid: true).run()
    }
    try plan.requireControlPlane()
    guard let present = try SharedAuthorities.kept(in: folder) else {
      throw CommandError(
        "\(folder.authoritiesFile) is missing or damaged",
        advice: "copy it from another host or from a backup")
    }
    var upkeep = try draftUpkeep()
    upkeep.replacesInvalid = true
    var (outcome, next) = try run(upkeep, on: present)
    guard !outcome.steps.isEmpty else { return outcome }
    next.generation = RestorePlan.authoritiesGeneration(
      after: present.generation, at: Machine.wallTime())
    try next.keep(in: folder)
    outcome.made += try await run().made
    return outcome
  }

  /// Steps are taken in another directory, so that they take effect together or not at all.
  private func draftUpkeep() throws -> CertificateUpkeep {
    let draft = try ClusterDirectory("\(folder.run)/draft-\(Machine.processID)")
    return CertificateUpkeep(plan: plan, folder: draft, scope: .authorities)
  }

  private func run(_ upkeep: CertificateUpkeep, on present: SharedAuthorities) throws
    -> (Outcome, SharedAuthorities)
  {
    let (draft, key) = (upkeep.folder, try SymmetricKey.ofControlHost(in: folder))
    let result = Result {
      try draft.make()
      try present.unpack(into: draft, key: key)
      let outcome = try upkeep.run()
      let next = try SharedAuthorities(
        of: plan, in: draft, key: key, generation: present.generation + 1)
      return (outcome, next)
    }
    try Files.removeTree(draft.path)
    return try result.get()
  }
}

extension ClusterRecords {
  func rotationHosts(of plan: ClusterPlan, in directory: ClusterDirectory) throws
    -> RotationPlan.Hosts
  {
    RotationPlan.Hosts(
      try allHosts(historyIn: directory), beside: try plan.requireMembership().host.name,
      reports: reports, generation: authorities?.generation ?? 0)
  }
}
