import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// Brings a cluster's certificates up to date: it makes the missing ones, takes the steps of
/// rollovers, and replaces the leaves that are due.
///
/// It goes by the files and the clock alone, so it may be cut short or repeated at any time.
/// Running processes read their files again for each new connection.
struct CertificateSync {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  /// These trust domains take the next step of a rollover now, whether it is due or not.
  var rotated: Set<TrustDomain> = []
  /// All leaves are replaced, whether they are due or not.
  var renewsAll = false
  /// A trust domain without an authority gets one. That shuts everybody out, so only `up` may do
  /// it.
  var createsMissingCAs = false
  var scope = Scope.everything
  /// The hosts that a rotation waits for, unless `isForced` is set.
  var hosts = RotationPlan.Hosts()
  var isForced = false
  /// Whether CAs that are not valid now are replaced. No other rotation step is taken then.
  var replacesInvalid = false

  /// Where several hosts share the authorities, these change in the store and the leaves on each
  /// host.
  enum Scope { case everything, authorities, leaves }

  struct Outcome {
    var domainsWithNewCA: [TrustDomain] = []
    var steps: [(domain: TrustDomain, step: CARotationState.Step)] = []
    /// The number of certificates that were made, authorities among them.
    var issuedCount = 0
    /// Nothing is to be done before this time.
    var nextDue = WallTime(milliseconds: .max)
  }

  private var files: PKIDirectory { PKIDirectory(cluster: directory) }
  private var settings: CertificateValidity { plan.certificateValidity }

  /// Waits for its turn, since `up`, `certs` and the supervisor may all be at it. One trust
  /// domain's trouble does not hold up the others, and is thrown at the end.
  func run() throws -> Outcome {
    let lock = try Files.open(directory.pkiLock, [.write, .create], mode: 0o600)
    try lock.lock()
    let now = Machine.wallTime()
    var outcome = Outcome()
    var failures: [CommandError] = []
    let leaves = scope == .authorities ? [] : LeafCertificateSpec.all(of: plan, in: directory)
    for domain in plan.domains {
      do {
        let signer = try syncCAs(domain, at: now, &outcome)
        for leaf in leaves where leaf.domain == domain {
          try syncLeaf(leaf, by: signer, at: now, &outcome)
        }
        if domain == plan.domain(for: .api), scope != .authorities, !plan.isStoreOnly {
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
    for (host, bundle) in AddOnHost.enabled(plan, in: directory) {
      try host.updateTrust(of: bundle)
    }
    try restartOutdatedControllerManagers()
    try lock.unlock()
    return outcome
  }

  /// Returns the authority that signs from now on.
  private func syncCAs(
    _ domain: TrustDomain, at now: WallTime, _ outcome: inout Outcome
  ) throws -> CertificateAuthority {
    var authorities =
      try TrustDomainCAs(reading: domain, from: files) ?? createCA(domain, at: now, &outcome)
    if !replacesInvalid { try checkClock(now, against: authorities) }
    guard scope != .leaves else { return authorities.signer }
    try authorities.moveSignerFirst()
    var rotation = RotationPlan(now: now, validity: settings)
    (rotation.hosts, rotation.isForced) = (hosts, isForced)
    let steps =
      replacesInvalid
      ? rotation.replacementSteps(from: authorities.rotationState)
      : try rotation.steps(from: authorities.rotationState, isRequested: rotated.contains(domain))
    for step in steps {
      try authorities.apply(step, settings: settings, now: now)
      outcome.steps.append((domain, step))
      if step == .introduce { outcome.issuedCount += 1 }
    }
    outcome.nextDue = min(outcome.nextDue, rotation.nextTime(from: authorities.rotationState))
    return authorities.signer
  }

  private func createCA(_ domain: TrustDomain, at now: WallTime, _ outcome: inout Outcome) throws
    -> TrustDomainCAs
  {
    guard createsMissingCAs else {
      throw CommandError(
        "the CA certificate \(directory.certificate(domain.caName)) and its key are missing",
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
    let path = directory.certificate(authorities.domain.caName)
    throw CommandError(
      "the CA certificate \(path) is not valid before \(start.rfc3339), "
        + "but this host's clock shows \(now.rfc3339)",
      advice: "correct the clock; if it is already correct, run 'keelson certs replace-ca'")
  }

  private func syncLeaf(
    _ leaf: LeafCertificateSpec, by signer: CertificateAuthority, at now: WallTime,
    _ outcome: inout Outcome
  ) throws {
    let certificate: Certificate
    if !renewsAll, let existing = try files.leaf(leaf.name),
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
    let desired = try Kubeconfig.of(plan, directory: directory).encoded
    if Files.exists(directory.kubeconfig), try Files.read(directory.kubeconfig) == desired {
      return
    }
    try Files.replace(directory.kubeconfig, with: desired)
  }

  /// A controller manager reads the authorities that it publishes and signs with only at its start.
  /// The supervisor starts it again.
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

extension CARotationState.Step {
  /// A description of the state after the step.
  var resultDescription: String {
    switch self {
    case .introduce: "a new CA was created; both the old and the new CA are trusted"
    case .promote: "the new CA now signs certificates; the old CA is still trusted"
    case .retire: "the old CA is no longer trusted"
    case .withdraw:
      "the new CA was discarded because it was created while the clock was set to a future time"
    }
  }
}
