import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// Reconciles a cluster's certificates: creates missing ones, advances CA rotations, and renews
/// leaf certificates that are due.
///
/// It depends only on the files and the clock, so it is safe to interrupt and repeat. Running
/// processes reload the files for each new connection.
struct CertificateSync {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let options: CertificateSyncOptions
  let now = Machine.wallTime()
  var outcome = CertificateOutcome()

  private var files: PKIDirectory { PKIDirectory(cluster: directory) }

  /// Runs under a lock, because `up`, `certs` and the supervisor may run concurrently.
  static func run(
    _ plan: ClusterPlan, in directory: ClusterDirectory, _ options: CertificateSyncOptions
  )
    throws -> CertificateOutcome
  {
    try directory.withFilesLocked {
      var sync = Self(plan: plan, directory: directory, options: options)
      try sync.syncAll()
      return sync.outcome
    }
  }

  /// A failure in one trust domain does not block the others, and is thrown at the end.
  private mutating func syncAll() throws {
    var failures: [CommandError] = []
    let environment = try HostEnvironment(of: plan, in: directory)
    let hasLeaves = options.scope != .authorities
    let leaves = hasLeaves ? LeafCertificateSpec.all(of: plan, in: environment) : []
    for domain in plan.domains {
      do {
        let signer = try syncCAs(domain)
        for leaf in leaves where leaf.domain == domain { try syncLeaf(leaf, by: signer) }
        if hasLeaves, !plan.isStoreOnly, domain == plan.effectiveDomain(for: .api) {
          let config = try Kubeconfig.makeSelfContained(
            plan, directory: directory, read: Files.read)
          try Files.update(directory.kubeconfig, to: config.encoded)
        }
      } catch let failure as CommandError {
        failures.append(failure)
      }
    }
    if let first = failures.first {
      throw CommandError(failures.map(\.message).joined(separator: "\n"), advice: first.advice)
    }
    try files.ensureServiceAccountKey()
    for (host, _, bundle) in environment.enabledAddOns(of: plan) {
      try host.updateKubeconfigAndCAs(of: bundle)
    }
    try restartOutdatedControllerManagers()
  }

  /// Creates or rotates the domain's CAs as needed, and returns the signing CA.
  private mutating func syncCAs(_ domain: TrustDomain) throws -> CertificateAuthority {
    var authorities = try TrustDomainCAs(reading: domain, from: files) ?? createCA(domain)
    // A host with a wrong clock must not replace valid certificates with expired ones.
    let start = authorities.signer.certificate.notBefore
    guard start <= now || options.replacesInvalid else {
      throw CommandError(
        "the CA certificate \(directory.certificateFile(domain.caName)) is not valid before "
          + "\(start.rfc3339), but this host's clock shows \(now.rfc3339)",
        advice: "correct the clock; if it is already correct, run 'keelson certs replace-ca'")
    }
    guard options.scope != .leaves else { return authorities.signer }
    try authorities.moveSignerFirst()
    var rotation = CARotationPlan(now: now, validity: plan.certificateValidity)
    (rotation.hosts, rotation.isForced) = (options.hosts, options.isForced)
    let (state, isRequested) = (authorities.rotationState, options.rotated.contains(domain))
    let steps =
      options.replacesInvalid
      ? rotation.replacementSteps(from: state)
      : try rotation.steps(from: state, isRequested: isRequested)
    for step in steps {
      try authorities.apply(step, settings: plan.certificateValidity, now: now)
      outcome.steps.append((domain, step))
      if step == .introduce { outcome.issuedCount += 1 }
    }
    outcome.nextDue = min(outcome.nextDue, rotation.nextStepTime(from: authorities.rotationState))
    return authorities.signer
  }

  private mutating func createCA(_ domain: TrustDomain) throws -> TrustDomainCAs {
    guard options.createsMissingCAs else {
      throw CommandError(
        "the CA certificate \(directory.certificateFile(domain.caName)) and its key are missing",
        advice: plan.membership == nil
          ? "restore them from a backup, or run 'keelson up' to create a new CA"
          : "copy pki/authorities.json from another host or from a backup")
    }
    outcome.domainsWithNewCA.append(domain)
    outcome.issuedCount += 1
    return try .init(creating: domain, in: files, settings: plan.certificateValidity, now: now)
  }

  private mutating func syncLeaf(_ leaf: LeafCertificateSpec, by signer: CertificateAuthority)
    throws
  {
    let validity = plan.certificateValidity.leafValidity
    if !options.renewsAll, let existing = try files.readLeafCertificate(leaf.name),
      leaf.isSatisfied(by: existing, signer: signer.certificate, at: now, validity: validity)
    {
      outcome.nextDue = min(outcome.nextDue, existing.lifetime.renewalTime)
      return
    }
    let issued = try signer.issue(leaf.profile(at: now, validity: validity))
    try files.write(issued, as: leaf.name)
    outcome.issuedCount += 1
    outcome.nextDue = min(outcome.nextDue, issued.certificate.lifetime.renewalTime)
  }

  /// Stops the controller managers that started before the CAs changed, so that the supervisor
  /// restarts them. A controller manager reads the CAs only at startup.
  private func restartOutdatedControllerManagers() throws {
    let processes = try ClusterProcesses(directory: directory)
    guard try processes.isSupervised() else { return }
    let changes = try [TrustDomain.api, .agents].map {
      try Files.status(plan.caBundlePath($0, in: directory)).modifiedNanoseconds
    }
    for component in plan.components where component.role == .controllerManager {
      guard let process = try processes.process(component.name) else { continue }
      let start = try Files.status(directory.pidFile(of: component.name)).modifiedNanoseconds
      if changes.contains(where: { $0 >= start }) {
        try processes.requestRestart(process, named: component.name)
      }
    }
  }
}
