import Base
public import EtcdAPI
import JSON

/// Updates the certificates of a host of any role. A host with the CA keys signs its own
/// certificates, and other hosts request them from a bootstrap server. Each step leaves its result
/// in `HostState.certificates.outcome`.
public struct HostCertificates: Sendable {
  public let plan: ClusterPlan

  /// The interval between checks of the wall clock. Timers ignore system suspension and clock
  /// adjustments.
  private static let clockCheckInterval = Duration.seconds(10)

  public init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  // MARK: - Renewal

  /// Renews the leaf certificates that are due, or all of them. It never advances a CA rotation
  /// that affects other hosts.
  public func renew(all renewsAll: Bool = false) -> HostStep {
    guard plan.membership != nil else { return sync(.init(renewsAll: renewsAll)) }
    let restoreCAFiles = HostStep.keys(.readCAs).then {
      $0.certificates.authorities.map { .keys(.saveCAs($0)) } ?? []
    }
    return [
      restoreCAFiles, .keys(.writeDenyLists(plan)),
      plan.hasCAKeys ? sync(.init(renewsAll: renewsAll, scope: .leaves)) : request(all: renewsAll),
    ]
  }

  private func sync(_ options: CertificateSyncOptions) -> HostStep { .keys(.sync(plan, options)) }

  private func request(all renewsAll: Bool) -> HostStep {
    let finish = HostStep.update { host in
      guard let due = host.certificates.nextRenewal else {
        throw CommandError(
          "the certificates that were just issued to this host are already due for renewal",
          advice: "check that the clocks of this host and the control plane hosts are correct")
      }
      host.certificates.outcome.nextDue = due
    }
    let check = HostStep.keys(.checkRenewal(plan))
    return check.then { host in
      host.certificates.outcome = CertificateOutcome()
      let request: HostStep = [BootstrapClient(plan).renewCertificates(), check]
      if renewsAll || host.certificates.nextRenewal == nil { return [request, finish] }
      // Certificates that only lack a name still work, and the next check repeats the request.
      return [.when(!host.certificates.hasAllNames, request.ignoringErrors), finish]
    }
  }

  /// Renews the certificates at a start, and reports the result. A host without the CA keys
  /// continues after a failure, because the control plane hosts may still be starting.
  public func prepare(isNew: Bool = false) -> HostStep {
    (plan.membership == nil ? sync(.init(createsMissingCAs: true)) : renew()).then { host in
      let (outcome, count) = (host.certificates.outcome, host.certificates.outcome.issuedCount)
      return [
        .report("certificates", count == 0 ? "up to date" : "\(count) issued"),
        .forEach(isNew ? [] : outcome.domainsWithNewCA) {
          .report($0.caName, "was missing; created a new CA")
        },
        .forEach(outcome.steps) { .report($0.domain.caName, $0.step.resultDescription) },
      ]
    } orElse: { error in
      guard !plan.hasCAKeys, error is CommandError else { throw error }
      return .report("certificates", "not renewed yet: \(error.messageWithoutAdvice)")
    }
  }

  /// Runs `sync` if a job was triggered or a certificate is due, and schedules the next check.
  static func whenDue(_ sync: HostStep) -> HostStep {
    let schedule = HostStep.update { host in
      let end = host.memory.certificateIdlePeriod?.upperBound ?? host.now
      host.delay = min(
        clockCheckInterval, .milliseconds(max(100, end.milliseconds - host.now.milliseconds)))
    }
    return .decide { host in
      let start = host.now
      guard host.memory.isTriggered || host.memory.certificateIdlePeriod?.contains(start) != true
      else { return schedule }
      let record = sync.check {
        $0.memory.certificateIdlePeriod =
          CompletedCertificateSync(time: start, nextDue: $0.certificates.outcome.nextDue).idlePeriod
      }
      return [record, schedule]
    }
  }

  static let logOutcome = HostStep.decide { host in
    let (steps, count) = (host.certificates.outcome.steps, host.certificates.outcome.issuedCount)
    return [
      .forEach(steps) { .log(.info, $0.step.resultDescription, ["ca": $0.domain.caName]) },
      .when(count > 0, .log(.info, "certificates renewed", ["count": "\(count)"])),
    ]
  }

  // MARK: - Rotation

  /// Performs the rotation steps that are due on a control plane host, or else lowers the time at
  /// which the certificates are checked next.
  func rotateIfDue(with records: ClusterRecords?) -> HostStep {
    HostStep.keys(.readRotations(plan)).then { host in
      var rotation = CARotationPlan(now: host.now, validity: plan.certificateValidity)
      if let records { rotation.hosts = progress(in: records, history: host.files.history) }
      let times = host.certificates.rotations.map(rotation.nextStepTime)
      host.certificates.outcome.nextDue = times.reduce(host.certificates.outcome.nextDue, min)
      guard times.contains(where: { $0 <= rotation.now }) else { return [] }
      return [rotate([]), Self.logOutcome, .update { $0.certificates.outcome.nextDue = $0.now }]
    }
  }

  public func progress(in records: ClusterRecords, history: HostMembershipHistory)
    -> CARotationPlan.HostRotationProgress
  {
    let others = records.allHosts(with: history).hosts.filter { $0.name != plan.hostName }
    return .init(others, reports: records.reports, generation: records.authorities?.generation ?? 0)
  }

  /// Performs the CA rotation steps that are due, and the next step for each of `domains`. A
  /// multi-host cluster records them in the store, where every host agent sees them.
  public func rotate(_ domains: Set<TrustDomain>, isForced: Bool = false) -> HostStep {
    guard plan.membership != nil else { return sync(.init(rotated: domains, isForced: isForced)) }
    let attempt = HostStep.store(.readRecords).then { host in
      let (records, current) = (host.records, try host.records.requireCAs())
      let hosts = progress(in: records, history: host.files.history)
      let options = CertificateSyncOptions(
        rotated: domains, scope: .authorities, hosts: hosts, isForced: isForced)
      // Apply the stored CAs first, so that this host does not skip a step of the rotation.
      return [adopt(current), change(current, options) { [records.commit($0), adopt($0)] }]
    }
    // Prefer the members on other hosts. If this host's clock is wrong, that connection fails,
    // which prevents the host from changing the CAs.
    let retried = attempt.retrying(within: .seconds(20), every: .milliseconds(200)) {
      $0 is LifecycleError
    }
    return [
      HostStep.file(.readAll).check { _ in try plan.requireControlPlane() },
      .withStore(of: plan, at: plan.otherEndpoints, retried),
    ]
  }

  /// Replaces the CAs that are not valid now. The store cannot be reached with such CAs, so the
  /// restarted host agent uploads the new ones.
  public var replaceInvalidCAs: HostStep {
    guard plan.membership != nil else { return sync(.init(replacesInvalid: true)) }
    return HostStep.keys(.readCAs).then { host in
      try plan.requireControlPlane()
      guard let current = host.certificates.authorities else {
        throw CommandError(
          "\(host.directory.sharedCAsFile) is missing or damaged",
          advice: "copy it from another host or from a backup")
      }
      let generation = RestorePlan.caGeneration(after: current.generation, at: host.now)
      return change(current, .init(scope: .authorities, replacesInvalid: true)) {
        let next = SharedCAs(generation: generation, trusted: $0.trusted, sealedKeys: $0.sealedKeys)
        return [adopt(next), HostProcesses.restartHostAgent]
      }
    }
  }

  /// Takes rotation steps on a copy of the CAs, and publishes the copy if there were any.
  private func change(
    _ current: SharedCAs, _ options: CertificateSyncOptions,
    publish: @escaping @Sendable (SharedCAs) -> HostStep
  ) -> HostStep {
    HostStep.keys(.stage(plan, current, options)).then { host in
      let outcome = host.certificates.outcome
      guard let next = host.certificates.authorities, !outcome.steps.isEmpty else { return [] }
      return publish(next).check { $0.certificates.outcome = outcome }
    }
  }

  private func adopt(_ authorities: SharedCAs) -> HostStep {
    [.keys(.saveCAs(authorities)), renew()]
  }
}

extension ClusterRecords {
  func requireCAs() throws -> SharedCAs {
    guard let authorities else {
      throw CommandError(
        "the cluster's CA certificates are missing from the store",
        advice: "to upload them, run 'keelson up' on the host where you ran 'keelson init'")
    }
    return authorities
  }

  /// Returns a transaction that fails if the CAs have changed since they were read.
  public func transaction(replacingCAsWith next: SharedCAs) -> TxnRequest {
    TxnRequest(
      put: Bytes(next.json.text()), at: Self.authoritiesKey, ifModRevision: authoritiesRevision)
  }

  fileprivate func commit(_ next: SharedCAs) -> HostStep {
    HostStep.store(.commit(transaction(replacingCAsWith: next))).check {
      guard !$0.store.hasCommitted else { return }
      throw CommandError(
        "cannot update the CA certificates: another host was updating them at the same time",
        advice: "check the current state with 'keelson certs'")
    }
  }
}
