import EtcdAPI

/// An upgrade or rollback of this host's processes while the cluster serves requests. It observes
/// the running processes, and performs the steps of `UpgradePlan`.
public struct HostUpgrade: Sendable {
  public let plan: ClusterPlan
  /// Whether members are replaced even if the store briefly loses quorum.
  public var isForced = false
  public var skipsBackup = false
  /// Processes that started before this time, in clock ticks after boot, are replaced even if they
  /// are up to date.
  private var earliestStartTicks: UInt64 = 0

  public init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  /// Inspects the processes, for `outdatedProcesses`.
  public var inspect: HostStep {
    HostStep.file(.readAll).then { .process(.inspect($0.table(of: plan))) }
  }

  /// Returns the processes that must be replaced to run this executable, in upgrade order.
  public func outdatedProcesses(in host: HostState) -> [(name: String, process: HostProcess)] {
    let supervisor = host.supervisor.flatMap {
      $0.runsOtherProgram || $0.startTicks < earliestStartTicks ? $0 : nil
    }
    return (supervisor.map { [(ProcessTable.supervisorName, $0)] } ?? [])
      + host.table(of: plan).rows.compactMap { row in
        outdatedProcess(row, host).map { (row.name, $0) }
      }
  }

  private func outdatedProcess(_ row: ProcessTable.Row, _ host: HostState) -> HostProcess? {
    guard let running = host.processes[row.name] else { return nil }
    let isOutdated =
      running.runsOtherProgram || plan.isAPIServer(row) && !running.hasSameServers(of: row)
      || !running.hasSameFlags(of: row) || running.startTicks < earliestStartTicks
    return isOutdated ? running : nil
  }

  private func makePlan(for table: ProcessTable, _ host: HostState) -> UpgradePlan {
    var observed = UpgradePlan()
    (observed.isSupervised, observed.skipsBackup, observed.bug) = (
      host.isSupervised, skipsBackup, host.bug
    )
    observed.isSupervisorOutdated =
      outdatedProcesses(in: host).first?.name == ProcessTable.supervisorName
    observed.components = table.rows.map { row in
      UpgradePlan.Component(
        name: row.name, isMember: plan.members.contains { $0.name == row.name },
        isOutdated: outdatedProcess(row, host) != nil)
    }
    return observed
  }

  // MARK: - Commands

  /// Fails if the cluster cannot be upgraded now. It changes nothing.
  public var check: HostStep {
    inspect.then { perform(try makePlan(for: $0.table(of: plan), $0).checkSteps(), $0) }
  }

  public var apply: HostStep {
    let upgrade = inspect.then { perform(try makePlan(for: $0.table(of: plan), $0).steps(), $0) }
    return [.lockCommands(), .withReplacementLock(upgrade)]
  }

  /// Rolls back to the version from before the last upgrade, nodes first.
  public var rollBack: HostStep {
    .decide { host in
      let (directory, program) = (host.directory, host.directory.previousProgram)
      let checks = HostStep.file(.checkExistence(directory.successorFile)).then { host in
        guard host.contents != nil else {
          throw CommandError("nothing to roll back: no upgrade was applied in \(directory.path)")
        }
        return HostStep.process(.readBuild(program: program)).check {
          guard
            let reason = $0.build.version.flatMap({
              VersionSkew.unsupportedReason(of: program, version: $0)
            })
          else { return }
          throw CommandError(
            "cannot roll back: \(reason)",
            advice: "see 'keelson help upgrades' for how to downgrade")
        }
      }
      let rollback = HostProcesses.withSavedTable(at: directory.previousTableFile) { previous, _ in
        HostProcesses.withSavedTable { current, _ in
          // Add-ons may have been enabled or disabled since the upgrade.
          let addOns = current.rows.filter(\.isAddOn).map { previous[$0.name] ?? $0 }
          let table = ProcessTable(
            rows: previous.rows.filter { !$0.isAddOn } + addOns, program: previous.program)
          return HostStep.process(.inspect(table)).then {
            perform(try makePlan(for: table, $0).rollbackSteps(), $0, rollingBackTo: table)
          }
        }
      }
      return [checks, .lockCommands(), .withReplacementLock(rollback)]
    }
  }

  /// Restarts every running component for `keelson up --restart`. Pods keep running.
  ///
  /// It follows the steps of an upgrade, because the binary may have changed too. Unlike an
  /// upgrade, it continues in an unhealthy cluster, which is a common reason for a restart.
  public var restartComponents: HostStep {
    let restart = inspect.then { host in
      var upgrade = self
      upgrade.earliestStartTicks = host.system.process.startTicks
      let outdated = upgrade.outdatedProcesses(in: host).filter {
        $0.name != ProcessTable.supervisorName
      }
      let observe: HostStep = [
        .process(.read(outdated.map(\.name))), .process(.readPredecessors(outdated.map(\.name))),
      ]
      let together = observe.then { host in
        [
          // A process whose handover has failed would keep the sockets.
          .when(
            !host.remainingProcesses.isEmpty,
            .process(.terminate(host.remainingProcesses, grace: .seconds(5)))),
          HostProcesses.restart(
            outdated.filter { $0.process.isSame(as: host.processes[$0.name]) }.map(\.name)),
          .file(.remove(outdated.map { host.directory.predecessorPIDFile(of: $0.name) })),
          .report("processes", "restarted the remaining components together"),
        ]
      }
      let inTurn = upgrade.perform(
        upgrade.makePlan(for: host.table(of: plan), host).replacementSteps, host
      ).recovering {
        guard $0 is CommandError || $0 is StoreError else { throw $0 }
        return [
          .warn("cannot restart the components one at a time: \($0.messageWithoutAdvice)"),
          together,
        ]
      }
      return [upgrade.perform([.checkVersions, .savePreviousVersion], host), inTurn]
    }
    return .withReplacementLock(restart)
  }

  // MARK: - Steps

  private func perform(
    _ steps: [UpgradePlan.Step], _ host: HostState, rollingBackTo previous: ProcessTable? = nil
  ) -> HostStep {
    let outdated = outdatedProcesses(in: host)
    return .forEach(steps) { step in
      switch step {
      case .checkMembers: return requireAllMembersServing
      case .checkVersions:
        let replacesAPIServer = outdated.contains { change in
          !plan.hasStaticPods && plan.apiServers.contains { $0.name == change.name }
        }
        return [
          checkVersions(replacing: outdated.first { $0.process.runsOtherProgram }?.process),
          .when(replacesAPIServer, .file(.validate(.apiServerFiles(flags: plan.apiServerFlags)))),
        ]
      case .backUp: return .data(.backUpBeforeUpgrade(plan))
      case .savePreviousVersion: return savePreviousVersion(outdated, host)
      case .renewCertificates: return HostCertificates(plan).prepare()
      case .writeTable:
        guard let previous else { return [.recordVersion, HostProcesses.writeFiles()] }
        return [
          .file(.remove([host.directory.versionFile])),
          .withFilesLocked(HostProcesses(plan).write(previous)),
        ]
      case .replaceSupervisor: return host.supervisor.map(replaceSupervisor) ?? []
      case .replace(let name):
        return .decide {
          (previous ?? $0.table(of: $0.files.plan ?? plan))[name].map(replace) ?? []
        }
      case .updateRoles:
        return [.updateCertificateRoles(of: plan), .publishReservedPorts(of: plan)]
      case .labelNode: return ControlPlaneLabel.addToFirstNode(of: plan)
      }
    }
  }

  /// Fails unless every member is serving, because restarting another one could lose quorum.
  var requireAllMembersServing: HostStep {
    .forEach(isForced ? [] : plan.endpoints) { endpoint in
      HostStep.withStore(of: plan, at: [endpoint], .store(.readRecords)).recovering {
        throw CommandError(
          "the store member at \(endpoint) is not serving requests (\($0)); "
            + "the store could lose quorum if another member restarts",
          advice: "start or remove that member first, or use --force to continue anyway")
      }
    }
  }

  /// Fails if this binary cannot replace the one that `old` runs.
  private func checkVersions(replacing old: HostProcess?) -> HostStep {
    guard let old else { return .process(.checkVersions(plan)) }
    let checkFormat = HostStep.process(.readBuild(program: old.program)).check {
      guard $0.build.hasNewerStoreFormat else { return }
      throw CommandError(
        "cannot switch to this keelson binary: the running version may have written a newer "
          + "store data format than this binary can read",
        advice: "see 'keelson help upgrades' for how to roll back")
    }
    // The check of the members reports an unavailable store.
    let checkHosts = HostStep.withStore(of: plan, .store(.readRecords)).then { host in
      if let violation = host.records.hostList.liveUpgradeViolation(host.records.reports) {
        throw CommandError(violation)
      }
      return []
    } orElse: { _ in
      []
    }
    return [
      .process(.checkVersions(plan)), .when(!plan.members.isEmpty, checkFormat),
      .when(
        plan.membership != nil && !isForced,
        [checkHosts, .when(!plan.hasCAKeys, BootstrapClient(plan).checkControlPlaneVersions)]),
    ]
  }

  /// Saves the old executable and the command lines that run it. A change of flags saves nothing.
  private func savePreviousVersion(
    _ outdated: [(name: String, process: HostProcess)], _ host: HostState
  ) -> HostStep {
    let old = outdated.filter {
      $0.process.runsOtherProgram && $0.name != ProcessTable.supervisorName
    }
    guard let first = old.first else { return [] }
    var table = host.table(of: plan)
    let program = host.directory.previousProgram
    table.program = program
    for (name, process) in old {
      guard let index = table.rows.firstIndex(where: { $0.name == name }) else { continue }
      let namespacePrefix = table.rows[index].arguments.dropLast(table.rows[index].command.count)
      table.rows[index].arguments = namespacePrefix + [program] + process.arguments
    }
    return .process(.savePreviousVersion(of: first.process, table))
  }

  private func replace(_ row: ProcessTable.Row) -> HostStep {
    HostProcesses.inspect(row).then { host in
      guard let old = outdatedProcess(row, host) else {
        // An earlier upgrade may have stopped because this process did not become ready.
        return .when(
          host.processes[row.name] != nil && !isForced, HostReadiness(plan).awaitProcess(row.name))
      }
      return HostProcesses(plan).replace(old, by: row) { .report(row.name, $0) }
    }
  }

  /// Makes the supervisor execute the new binary.
  private func replaceSupervisor(_ old: HostProcess) -> HostStep {
    let wait = HostStep.process(.inspect(ProcessTable(rows: [], program: nil))).repeating(
      within: .seconds(10)
    ) {
      $0.supervisor?.runsOtherProgram == false
        ? nil : $0.directory.logFile(of: ProcessTable.supervisorName)
    } orElse: {
      throw CommandError(
        "timed out waiting for the cluster supervisor to restart with the new binary",
        advice: "see \($0)")
    }
    return [
      .process(.signal(old, .hangUp)), wait,
      .report("supervisor", "restarted with the installed binary"),
    ]
  }
}
