import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import Linux

/// Updates the certificates of a host of any role. A host with the CA keys signs its own
/// certificates, and other hosts request them from a bootstrap server.
struct HostCertificateSync {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop

  typealias Outcome = CertificateSync.Outcome

  private static let pendingHostsTimeout = Duration.seconds(20)

  private var files: PKIDirectory { PKIDirectory(cluster: directory) }

  /// Renews the leaf certificates that are due, or all of them. It never advances a CA rotation
  /// that affects other hosts.
  func run(renewsAll: Bool = false) async throws -> Outcome {
    var sync = CertificateSync(plan: plan, directory: directory, renewsAll: renewsAll)
    guard plan.membership != nil else { return try sync.run() }
    try SharedCAs.load(in: directory)?.save(in: directory)
    try HostDenyLists(plan: plan, directory: directory).write()
    if plan.roles.contains(.controlPlane) {
      sync.scope = .leaves
      return try sync.run()
    }
    var outcome = Outcome()
    // A certificate that only lacks a subject alternative name is not due. Stored format: a
    // certificate may lack a node's address and the host's uid.
    let isDue = try renewsAll || nextRenewal(requiresAllNames: false) == nil
    if try isDue || nextRenewal() == nil {
      do {
        outcome.issuedCount = try await BootstrapClient(directory: directory, loop: loop)
          .renewCertificates(plan)
      } catch {
        // If only names were missing, the certificates still work, and the next check retries the
        // request.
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
    let (now, validity) = (Machine.wallTime(), plan.certificateValidity.leafValidity)
    var due = WallTime(milliseconds: .max)
    for var leaf in LeafCertificateSpec.all(of: plan, in: directory) {
      // The DNS server uses its node's certificate until it has its own.
      if !requiresAllNames, leaf.isForDNS, try files.readLeafCertificate(leaf.name) == nil {
        continue
      }
      if !requiresAllNames, leaf.name.hasPrefix("agents/") { leaf.addresses = [] }
      if !requiresAllNames {
        leaf.hostNames.removeAll { $0.hasSuffix(bytes: CertificateDenyList.domain) }
      }
      guard let existing = try files.readLeafCertificate(leaf.name),
        let signer = try files.readCertificates(leaf.domain.caName).first,
        leaf.isSatisfied(by: existing, signer: signer, at: now, validity: validity)
      else { return nil }
      due = min(due, existing.lifetime.renewalTime)
    }
    return due
  }

  func nextRotationTime(hosts: CARotationPlan.HostRotationProgress) throws -> WallTime {
    var rotation = CARotationPlan(now: Machine.wallTime(), validity: plan.certificateValidity)
    rotation.hosts = hosts
    let times = try directory.withFilesLocked {
      try plan.domains.compactMap {
        try TrustDomainCAs(reading: $0, from: files)?.rotationState
      }
    }.map(rotation.nextStepTime)
    return times.min() ?? WallTime(milliseconds: .max)
  }

  /// Returns true if this host uses these CAs, and all its certificates are from their signers.
  func isUsingCAs(_ authorities: SharedCAs) throws -> Bool {
    guard try SharedCAs.load(in: directory) == authorities else { return false }
    return try LeafCertificateSpec.all(of: plan, in: directory).allSatisfy { leaf in
      guard let signer = try files.readCertificates(leaf.domain.caName).first else { return false }
      return try files.readCertificates(leaf.name).first?.isSigned(by: signer) == true
    }
  }

  /// Performs the CA rotation steps that are due, and the next step for each of `domains`. A
  /// multi-host cluster records them in the store, where every host agent sees them.
  func rotateCAs(_ domains: Set<TrustDomain>, isForced: Bool = false) async throws -> Outcome {
    guard plan.membership != nil else {
      return try CertificateSync(plan: plan, directory: directory, rotated: domains).run()
    }
    try plan.requireControlPlane()
    // Prefer the members on other hosts. If this host's clock is wrong, that connection fails,
    // which prevents the host from changing the CAs.
    let endpoints = plan.otherEndpoints.isEmpty ? plan.endpoints : plan.otherEndpoints
    let access = StoreClientFactory(plan: plan, directory: directory, loop: loop)
    return try await access.withStore(endpoints) { store in
      let deadline = Machine.now() + Self.pendingHostsTimeout
      while true {
        do {
          return try await rotateCAs(domains, isForced: isForced, in: store)
        } catch let pending as LifecycleError {
          guard Machine.now() < deadline else { throw CommandError(pending) }
          try await loop.sleep(for: .milliseconds(200))
        }
      }
    }
  }

  private func rotateCAs(_ domains: Set<TrustDomain>, isForced: Bool, in store: HostStore)
    async throws
    -> Outcome
  {
    let (current, revision) = try await store.sharedCAs()
    // Apply the stored CAs first, so that this host does not skip a step of the CA rotation.
    try current.save(in: directory)
    _ = try await run()
    var sync = try makeStagingSync()
    sync.rotated = domains
    sync.hosts = try await store.records().hostsReportingCARotation(of: plan, in: directory)
    sync.isForced = isForced
    let (outcome, next) = try runStagingSync(sync, on: current)
    guard !outcome.steps.isEmpty else { return outcome }
    guard try await store.replace(casAtRevision: revision, with: next) else {
      throw CommandError(
        "cannot update the CA certificates: another host was updating them at the same time",
        advice: "check the current state with 'keelson certs'")
    }
    try next.save(in: directory)
    _ = try await run()
    return outcome
  }

  /// Replaces the CAs that are not valid now. The store cannot be reached with such CAs, so the
  /// host agent uploads the new ones later.
  func replaceInvalidAuthorities() async throws -> Outcome {
    guard plan.membership != nil else {
      return try CertificateSync(plan: plan, directory: directory, replacesInvalid: true).run()
    }
    try plan.requireControlPlane()
    guard let current = try SharedCAs.load(in: directory) else {
      throw CommandError(
        "\(directory.sharedCAsFile) is missing or damaged",
        advice: "copy it from another host or from a backup")
    }
    var sync = try makeStagingSync()
    sync.replacesInvalid = true
    var (outcome, next) = try runStagingSync(sync, on: current)
    guard !outcome.steps.isEmpty else { return outcome }
    next.generation = RestorePlan.caGeneration(after: current.generation, at: Machine.wallTime())
    try next.save(in: directory)
    outcome.issuedCount += try await run().issuedCount
    return outcome
  }

  /// Returns a `CertificateSync` for a staging directory, so that the CAs change atomically.
  private func makeStagingSync() throws -> CertificateSync {
    let staging = try ClusterDirectory("\(directory.run)/draft-\(Machine.processID)")
    return CertificateSync(plan: plan, directory: staging, scope: .authorities)
  }

  private func runStagingSync(_ sync: CertificateSync, on current: SharedCAs) throws
    -> (Outcome, SharedCAs)
  {
    let (staging, key) = (sync.directory, try SymmetricKey.requireClusterKey(in: directory))
    let result = Result {
      try staging.create()
      try current.writeCAFiles(into: staging, key: key)
      let outcome = try sync.run()
      let next = try SharedCAs(of: plan, in: staging, key: key, generation: current.generation + 1)
      return (outcome, next)
    }
    try Files.removeTree(staging.path)
    return try result.get()
  }
}

extension ClusterRecords {
  func hostsReportingCARotation(of plan: ClusterPlan, in directory: ClusterDirectory) throws
    -> CARotationPlan.HostRotationProgress
  {
    CARotationPlan.HostRotationProgress(
      try allHosts(historyIn: directory), excluding: try plan.requireMembership().host.name,
      reports: reports, generation: authorities?.generation ?? 0)
  }
}
