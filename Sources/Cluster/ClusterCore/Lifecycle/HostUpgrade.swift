import Base
import EtcdAPI

/// An upgrade or rollback of this host's processes while the cluster serves requests. Its steps are
/// derived from the running processes, so the next upgrade completes an interrupted one.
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
    let components = host.table(of: plan).rows.compactMap { row in
      outdatedProcess(row, host).map { (row.name, $0) }
    }
    return (outdatedSupervisor(host).map { [(ProcessTable.supervisorName, $0)] } ?? []) + components
  }

  private func outdatedSupervisor(_ host: HostState) -> HostProcess? {
    host.supervisor.flatMap { $0.runsOtherProgram || $0.startTicks < earliestStartTicks ? $0 : nil }
  }

  private func outdatedProcess(_ row: ProcessTable.Row, _ host: HostState) -> HostProcess? {
    guard let running = host.processes[row.name] else { return nil }
    let isOutdated =
      running.runsOtherProgram || plan.isAPIServer(row) && !running.hasSameServers(of: row)
      || !running.hasSameFlags(of: row) || running.startTicks < earliestStartTicks
    return isOutdated ? running : nil
  }

  private func isMember(_ name: String) -> Bool { plan.members.contains { $0.name == name } }

  // MARK: - Commands

  /// Fails if the cluster cannot be upgraded now. It changes nothing.
  public var check: HostStep {
    inspect.then { host in
      guard host.isSupervised else { throw LifecycleError.notRunning }
      let replacesMember = outdatedProcesses(in: host).contains { isMember($0.name) }
      return [checkVersions(host), .when(replacesMember, requireAllMembersServing)]
    }
  }

  public var apply: HostStep {
    let upgrade = check.then { host in
      guard !outdatedProcesses(in: host).isEmpty else { return [] }
      return [
        .when(!skipsBackup, .data(.backUpBeforeUpgrade(plan))), savePreviousVersion(host),
        HostCertificates(plan).prepare(), replaceProcesses(host),
      ]
    }
    return [.lockCommands(), .withReplacementLock(upgrade)]
  }

  /// Rolls back to the version from before the last upgrade, nodes first.
  public var rollBack: HostStep {
    .decide { host in
      let (directory, program) = (host.directory, host.directory.previousProgram)
      let checkSaved = HostStep.file(.checkExistence(directory.successorFile)).check {
        guard $0.contents == nil else { return }
        throw CommandError("nothing to roll back: no upgrade was applied in \(directory.path)")
      }
      let checkVersion = HostStep.process(.readBuild(program: program)).check {
        guard let version = $0.build.version,
          let reason = VersionSkew.unsupportedReason(of: program, version: version)
        else { return }
        throw CommandError(
          "cannot roll back: \(reason)", advice: "see 'keelson help upgrades' for how to downgrade")
      }
      let rollback = HostProcesses.withSavedTable(at: directory.previousTableFile) { previous, _ in
        HostProcesses.withSavedTable { current, _ in
          // Add-ons may have been enabled or disabled since the upgrade.
          let addOns = current.rows.filter(\.isAddOn).map { previous[$0.name] ?? $0 }
          let rows = previous.rows.filter { !$0.isAddOn } + addOns
          return rollBack(to: ProcessTable(rows: rows, program: previous.program))
        }
      }
      return [checkSaved, checkVersion, .lockCommands(), .withReplacementLock(rollback)]
    }
  }

  private func rollBack(to table: ProcessTable) -> HostStep {
    HostProcesses.inspect(table.rows).then { host in
      guard host.isSupervised else { throw LifecycleError.notRunning }
      let outdated = table.rows.filter { outdatedProcess($0, host) != nil }
      return [
        .file(.remove([host.directory.versionFile])),
        .withFilesLocked(HostProcesses(plan).write(table)), .forEach(outdated.reversed(), replace),
      ]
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
      let names = outdated.map(\.name)
      let observe: HostStep = [.process(.read(names)), .process(.readPredecessors(names))]
      let together = observe.then { host in
        [
          // A process whose handover has failed would keep the sockets.
          .when(
            !host.remainingProcesses.isEmpty,
            .process(.terminate(host.remainingProcesses, grace: .seconds(5)))),
          HostProcesses.restart(
            outdated.filter { $0.process.isSame(as: host.processes[$0.name]) }.map(\.name)),
          .file(.remove(names.map(host.directory.predecessorPIDFile))),
          .report("processes", "restarted the remaining components together"),
        ]
      }
      let inTurn = upgrade.replaceProcesses(host).recovering {
        guard $0 is CommandError || $0 is StoreError else { throw $0 }
        return [
          .warn("cannot restart the components one at a time: \($0.messageWithoutAdvice)"),
          together,
        ]
      }
      return [upgrade.checkVersions(host), savePreviousVersion(host), inTurn]
    }
    return .withReplacementLock(restart)
  }

  // MARK: - Checks

  /// Fails unless every member is serving, because restarting another one could lose quorum.
  var requireAllMembersServing: HostStep {
    let checks = HostStep.forEach(isForced ? [] : plan.endpoints) { endpoint in
      HostStep.withStore(of: plan, at: [endpoint], .store(.readRecords)).recovering {
        throw CommandError(
          "the store member at \(endpoint) is not serving requests (\($0)); "
            + "the store could lose quorum if another member restarts",
          advice: "start or remove that member first, or use --force to continue anyway")
      }
    }
    return .decide { .when(!$0.bug.is(.upgradeSkipsMemberCheck), checks) }
  }

  /// Fails if this binary cannot read the store's data or the API server's configuration files, or
  /// cannot work with the running processes or the other hosts.
  private func checkVersions(_ host: HostState) -> HostStep {
    let outdated = outdatedProcesses(in: host)
    let replacesAPIServer = outdated.contains { plan.apiServers.map(\.name).contains($0.name) }
    return [
      .process(.checkVersions(plan)),
      outdated.map(\.process).first(where: \.runsOtherProgram).map(checkReplacement) ?? [],
      .when(
        replacesAPIServer && !plan.hasStaticPods,
        .file(.validate(.apiServerFiles(flags: plan.apiServerFlags)))),
    ]
  }

  /// Fails if this binary cannot replace the one that `old` runs.
  private func checkReplacement(of old: HostProcess) -> HostStep {
    let checkFormat = HostStep.process(.readBuild(program: old.program)).check {
      guard $0.build.hasNewerStoreFormat else { return }
      throw CommandError(
        "cannot switch to this keelson binary: the running version may have written a newer "
          + "store data format than this binary can read",
        advice: "see 'keelson help upgrades' for how to roll back")
    }
    // The check of the members reports an unavailable store.
    let checkHosts = HostStep.withStore(of: plan, .store(.readRecords)).then { host in
      let violation = host.records.hostList.liveUpgradeViolation(host.records.reports)
      if let violation { throw CommandError(violation) }
      return []
    } orElse: { _ in
      []
    }
    return [
      .when(!plan.members.isEmpty, checkFormat),
      .when(
        plan.membership != nil && !isForced,
        [checkHosts, .when(!plan.hasCAKeys, BootstrapClient(plan).checkControlPlaneVersions)]),
    ]
  }

  // MARK: - Changes

  /// Saves the old executable and the command lines that run it. A change of flags saves nothing.
  private func savePreviousVersion(_ host: HostState) -> HostStep {
    let (desired, program) = (host.table(of: plan), host.directory.previousProgram)
    guard let old = host.running(desired.rows.map(\.name)).first(where: \.runsOtherProgram)
    else { return [] }
    return HostStep.file(.read(host.directory.processesFile)).then { [processes = host.processes] in
      let saved = (try? ProcessTable(decoding: $0.contents ?? Bytes())) ?? desired
      var rows = desired.rows
      for (index, row) in rows.enumerated() where processes[row.name]?.runsOtherProgram != false {
        // A process that is down gets the arguments with which the supervisor would start it.
        let savedArguments = saved[row.name].map { Array($0.command.dropFirst()) }
        guard let arguments = processes[row.name]?.arguments ?? savedArguments else { continue }
        rows[index].arguments = row.arguments.dropLast(row.command.count) + [program] + arguments
      }
      return .process(.savePreviousVersion(of: old, ProcessTable(rows: rows, program: program)))
    }
  }

  /// Replaces the supervisor, the members, and then their clients.
  private func replaceProcesses(_ host: HostState) -> HostStep {
    func replaceAll(_ names: [String]) -> HostStep {
      // Each row is computed late, because the earlier steps read the host's files again.
      .forEach(names) { name in
        .decide { $0.table(of: $0.files.plan ?? plan)[name].map(replace) ?? [] }
      }
    }
    return [
      .recordVersion, HostProcesses.writeFiles(),
      outdatedSupervisor(host).map(replaceSupervisor) ?? [],
      replaceAll(outdatedProcesses(in: host).map(\.name).filter(isMember)),
      // The clients of this version may need further permissions.
      .updateCertificateRoles(of: plan), .publishReservedPorts(of: plan),
      replaceAll(host.table(of: plan).rows.map(\.name).filter { !isMember($0) }),
      ControlPlaneLabel.addToFirstNode(of: plan),
    ]
  }

  /// Replaces a process if it differs from its row.
  private func replace(_ row: ProcessTable.Row) -> HostStep {
    let checkMembers = HostStep.when(isMember(row.name), requireAllMembersServing)
    let replace = HostProcesses.inspect([row]).then { host in
      guard let old = outdatedProcess(row, host) else {
        // An earlier upgrade may have stopped because this process did not become ready.
        return .when(
          host.processes[row.name] != nil && !isForced, HostReadiness(plan).awaitProcess(row.name))
      }
      return HostProcesses(plan).replace(old, by: row) { .report(row.name, $0) }
    }
    return [checkMembers, replace]
  }

  /// Makes the supervisor execute the new binary.
  private func replaceSupervisor(_ old: HostProcess) -> HostStep {
    let wait = HostProcesses.inspect([]).repeating(within: .seconds(10)) {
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
