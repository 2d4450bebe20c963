import Base
import NodeAgentCore

/// Starts a host, for `keelson up` and at the end of `init`, `join` and `restore`.
///
/// It saves the desired plan, makes the host's files and processes match it, and waits. Every start
/// includes the steps that an interrupted command has left out.
public struct HostStart: Sendable {
  public var options = ClusterOptions()
  public var change = HostChange()
  public var origin = Origin.command
  /// Whether the start ends only after every process is ready.
  public var waits = true
  /// Whether the components that are running are restarted.
  public var restarts = false
  /// Whether a new version starts without a backup.
  public var skipsBackup = false
  /// The value of `--discard-log-from` for this host's members.
  public var discardedLogPosition: String?

  public enum Origin: Sendable {
    case command
    /// A service manager such as systemd runs the command, with the complete environment.
    case service
    case join
    case restore
  }

  public init() {}

  public var steps: HostStep { [prepare, lockedSteps] }

  /// Checks the host, and takes the lock for commands.
  public var prepare: HostStep {
    [
      .file(.prepareDirectory(isRestoring: origin == .restore)),
      .lockCommands(isRestoring: origin == .restore),
    ]
  }

  /// The steps after `prepare`. They release its lock.
  var lockedSteps: HostStep {
    HostStep.file(.readAll).then { host in
      let apiAddress = host.files.plan?.membership?.apiAddress
      let steps: HostStep = [
        host.files.plan.map { .process(.checkVersions($0)) } ?? [],
        HostStartChecks(start: self).steps, change.steps,
      ]
      return steps.then { host in
        let earlier = host.files.plan
        return [
          earlier.map(checkSupervisorCapabilities) ?? [],
          ClusterPlanner(options: options, earlier: earlier).steps,
          .withPlan { plan, host in
            try start(
              plan, from: earlier, hasNewAPIAddress: plan.membership?.apiAddress != apiAddress, host
            )
          },
        ]
      }
    }
  }

  private func start(
    _ plan: ClusterPlan, from earlier: ClusterPlan?, hasNewAPIAddress: Bool, _ host: HostState
  ) throws -> HostStep {
    let preparation: HostStep = [
      .network(.updateFirewall(plan)), try membershipSteps(of: plan, host.files),
    ]
    let update = updateProcesses(from: earlier, to: plan)
    // After a change of roles, write the process table last. Otherwise, a running supervisor would
    // start the member before it is added to the store.
    let hasChanged = (plan.membership?.host.generation ?? 0) > 0
    let start = host.now
    let converge = HostCertificates(plan).prepare(isNew: earlier == nil).then { host in
      let sync = CompletedCertificateSync(time: start, nextDue: host.certificates.outcome.nextDue)
      return [
        hasChanged ? [preparation, update] : [update, preparation],
        HostProcesses(plan).startSupervisor(lastSync: sync),
        .when(restarts, HostUpgrade(plan).restartComponents),
        .when(
          waits,
          [
            awaitProcesses(of: plan), Self.announce(plan), change.updateNode(of: plan),
            ControlPlaneLabel.addToFirstNode(of: plan),
          ]),
      ]
    }
    let isNewControlPlane =
      !host.files.hasMemberData && origin != .join && plan.runsContainersAsRoot(on: host.system)
      && plan.roles.contains(.controlPlane)
    // The network is checked without the lock, because the host agent needs it to apply an overlay
    // that changed while this host was off. After a change of the API virtual IP, the Service
    // "kubernetes" may have the old address until all control plane hosts are updated.
    return [
      warnAboutRegistrationFlags(from: earlier, to: plan),
      .when(plan.membership != nil || origin == .service, .setClusterCreatedMarker(true)),
      .process(.cancelPodShutdown(plan.nodes)),
      converge.recovering { blameClock(for: $0, in: plan) },
      .when(waits && isNewControlPlane, HostReadiness(plan).awaitDefaultPodSecurity),
      finish(plan), .file(.unlock(.command)),
      .when(waits && !hasNewAPIAddress, checkPodNetwork(of: plan)), .file(.readAll),
    ]
  }

  private func finish(_ plan: ClusterPlan) -> HostStep {
    let observe: HostStep = [.file(.readAll), .process(.read([]))]
    return observe.then { host in
      [
        .when(
          plan.membership == nil && host.files.hasMemberData,
          .file(.write(host.directory.storeMarker, Bytes()))),
        .when(discardedLogPosition != nil && waits, HostProcesses.writeFiles()),
        // A supervisor that was being killed earlier has exited by now.
        .when(!host.isSupervised, HostProcesses(plan).startSupervisor()),
      ]
    }
  }

  private func checkPodNetwork(of plan: ClusterPlan) -> HostStep {
    @Sendable func test(_ plan: ClusterPlan) -> HostStep {
      .testPodNetwork(of: plan, includesOtherHosts: origin == .join, timeout: .seconds(20))
    }
    return test(plan).recovering { error in
      .withPlan { current, _ in
        guard current.network.overlay != plan.network.overlay else { throw error }
        return test(current)
      }
    }.then { $0.network.podTest.map { .report("pod network", $0.summary) } ?? [] }
  }

  /// Throws `error`, or its cause if this host's clock is earlier than the creation of the
  /// cluster's CA. The start is tried anyway, because the clock may be corrected soon after boot.
  private func blameClock(for error: any Error, in plan: ClusterPlan) -> HostStep {
    let read = HostStep.decide { host in
      HostStep.file(.read(plan.caBundlePath(.storeNodes, in: host.directory))).then {
        .keys(.parseCAs($0.contents?.text ?? ""))
      }
    }
    return read.ignoringErrors.check { host in
      guard plan.membership != nil, let created = host.certificates.offered.map(\.created).min(),
        host.now < created
      else { throw error }
      throw CommandError(
        "this host's clock (\(host.now.rfc3339)) is earlier than the creation of the cluster's CA "
          + "(\(created.rfc3339)), so no certificate is valid here",
        advice: "correct the clock; if it is already correct, run 'keelson certs replace-ca' on a "
          + "control plane host")
    }
  }

  /// Restarting only the components would not help, because they inherit the supervisor's
  /// capabilities.
  private func checkSupervisorCapabilities(_ plan: ClusterPlan) -> HostStep {
    HostStep.process(.read([ProcessTable.supervisorName])).then { host in
      guard !options.isStoreOnly, plan.roles.contains(.node), host.system.isRoot,
        options.runtime ?? plan.nodeSettings.runtime == .containers,
        let supervisor = host.supervisor
      else { return [] }
      return .process(.checkCapabilities(supervisor))
    }
  }

  /// Warns about new label and taint flags, which apply only when a Node is created, as in the
  /// kubelet.
  private func warnAboutRegistrationFlags(from earlier: ClusterPlan?, to plan: ClusterPlan)
    -> HostStep
  {
    let added = plan.nodeSettings.agentFlags.filter {
      earlier?.nodeSettings.agentFlags.contains($0) == false
    }
    return .forEach([("--node-labels", "label"), ("--register-with-taints", "taint")]) {
      flag, verb in
      .when(
        added.contains { $0.hasPrefix(bytes: flag + "=") },
        .warn("\(flag) does not change an existing Node; use 'kubectl \(verb) node'"))
    }
  }
}
