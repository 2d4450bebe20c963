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
  var options = CertificateSyncOptions()

  private var files: PKIDirectory { PKIDirectory(cluster: directory) }
  private var settings: CertificateValidity { plan.certificateValidity }

  /// Runs under a lock, because `up`, `certs` and the supervisor may run concurrently. A failure in
  /// one trust domain does not block the others, and is thrown at the end.
  func run() throws -> CertificateOutcome {
    let lock = try Files.acquireLock(directory.pkiLock)
    let now = Machine.wallTime()
    var outcome = CertificateOutcome()
    var failures: [CommandError] = []
    let environment = try HostEnvironment(of: plan, in: directory)
    let leaves =
      options.scope == .authorities ? [] : LeafCertificateSpec.all(of: plan, in: environment)
    for domain in plan.domains {
      do {
        let signer = try syncCAs(domain, at: now, &outcome)
        for leaf in leaves where leaf.domain == domain {
          try syncLeaf(leaf, by: signer, at: now, &outcome)
        }
        if domain == plan.effectiveDomain(for: .api), options.scope != .authorities,
          !plan.isStoreOnly
        {
          try updateKubeconfig()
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
    try lock.unlock()
    return outcome
  }

  /// Creates or rotates the domain's CAs as needed, and returns the signing CA.
  private func syncCAs(
    _ domain: TrustDomain, at now: WallTime, _ outcome: inout CertificateOutcome
  ) throws -> CertificateAuthority {
    var authorities =
      try TrustDomainCAs(reading: domain, from: files) ?? createCA(domain, at: now, &outcome)
    if !options.replacesInvalid { try checkClock(now, against: authorities) }
    guard options.scope != .leaves else { return authorities.signer }
    try authorities.moveSignerFirst()
    var rotation = CARotationPlan(now: now, validity: settings)
    (rotation.hosts, rotation.isForced) = (options.hosts, options.isForced)
    let steps =
      options.replacesInvalid
      ? rotation.replacementSteps(from: authorities.rotationState)
      : try rotation.steps(
        from: authorities.rotationState, isRequested: options.rotated.contains(domain))
    for step in steps {
      try authorities.apply(step, settings: settings, now: now)
      outcome.steps.append((domain, step))
      if step == .introduce { outcome.issuedCount += 1 }
    }
    outcome.nextDue = min(outcome.nextDue, rotation.nextStepTime(from: authorities.rotationState))
    return authorities.signer
  }

  private func createCA(
    _ domain: TrustDomain, at now: WallTime, _ outcome: inout CertificateOutcome
  ) throws
    -> TrustDomainCAs
  {
    guard options.createsMissingCAs else {
      throw CommandError(
        "the CA certificate \(directory.certificateFile(domain.caName)) and its key are missing",
        advice: plan.membership == nil
          ? "restore them from a backup, or run 'keelson up' to create a new CA"
          : "copy pki/authorities.json from another host or from a backup")
    }
    outcome.domainsWithNewCA.append(domain)
    outcome.issuedCount += 1
    return try TrustDomainCAs(creating: domain, in: files, settings: settings, now: now)
  }

  /// Prevents a host with a wrong clock from replacing valid certificates with expired ones.
  private func checkClock(_ now: WallTime, against authorities: TrustDomainCAs) throws {
    let start = authorities.signer.certificate.notBefore
    guard now < start else { return }
    let path = directory.certificateFile(authorities.domain.caName)
    throw CommandError(
      "the CA certificate \(path) is not valid before \(start.rfc3339), "
        + "but this host's clock shows \(now.rfc3339)",
      advice: "correct the clock; if it is already correct, run 'keelson certs replace-ca'")
  }

  private func syncLeaf(
    _ leaf: LeafCertificateSpec, by signer: CertificateAuthority, at now: WallTime,
    _ outcome: inout CertificateOutcome
  ) throws {
    let certificate: Certificate
    if !options.renewsAll, let existing = try files.readLeafCertificate(leaf.name),
      leaf.isSatisfied(
        by: existing, signer: signer.certificate, at: now, validity: settings.leafValidity)
    {
      certificate = existing
    } else {
      let issued = try signer.issue(leaf.profile(at: now, validity: settings.leafValidity))
      try files.write(issued, as: leaf.name)
      certificate = issued.certificate
      outcome.issuedCount += 1
    }
    outcome.nextDue = min(outcome.nextDue, certificate.lifetime.renewalTime)
  }

  private func updateKubeconfig() throws {
    let desired = try Kubeconfig.makeSelfContained(plan, directory: directory) {
      try Files.read($0)
    }.encoded
    if Files.exists(directory.kubeconfig), try Files.read(directory.kubeconfig) == desired {
      return
    }
    try Files.replace(directory.kubeconfig, with: desired)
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
