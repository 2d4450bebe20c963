import Base
import ClusterCore
import CommandKit
import EtcdAPI
import EventLoop
import Linux
import StoreClient
import StoreServer

/// An upgrade or rollback of this host's processes while the cluster serves requests. It observes
/// the running processes, and performs the steps of `UpgradePlan`.
struct HostUpgrade {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  /// Whether members are replaced even if the store briefly loses quorum.
  var isForced = false
  /// Processes that started before this time, in clock ticks after boot, are replaced even if up to
  /// date.
  var earliestStartTicks: UInt64 = 0
  var steps = StepPrinter()
  var skipsBackup = false

  /// A process that has to be replaced, usually because its program or flags differ from its row
  /// in the process table.
  struct OutdatedProcess {
    let name: String
    let commandLine: ProcessCommandLine
    /// Nil for the supervisor.
    let row: ProcessTable.Row?
    let runsOtherProgram: Bool
  }

  private var files: DerivedClusterFiles { DerivedClusterFiles(directory: directory) }
  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }
  private var previous: PreviousVersion { PreviousVersion(directory: directory) }
  var replacement: ProcessReplacement { .init(plan: plan, directory: directory, loop: loop) }

  /// Returns the processes that must be replaced to run this executable, in upgrade order.
  func outdatedProcesses() throws -> [OutdatedProcess] {
    let supervisor = try ProcessCommandLine(try ClusterProcesses(directory: directory).supervisor())
    let outdatedSupervisor = try supervisor.flatMap { running -> OutdatedProcess? in
      let runsOtherProgram = try !running.isRunningExecutable(try Machine.executablePath())
      guard runsOtherProgram || isTooOld(running) else { return nil }
      return OutdatedProcess(
        name: "supervise", commandLine: running, row: nil, runsOtherProgram: runsOtherProgram)
    }
    let rows = try ClusterCommandLines(plan, directory: directory).table.rows
    return try (outdatedSupervisor.map { [$0] } ?? []) + rows.compactMap(outdatedProcess)
  }

  private func outdatedProcess(_ row: ProcessTable.Row) throws -> OutdatedProcess? {
    let process = try ClusterProcesses(directory: directory).process(row.name)
    guard let running = try ProcessCommandLine(process) else { return nil }
    let runsOtherProgram = try !running.isRunningExecutable(row.command[0])
    let usesOtherMembers = plan.isAPIServer(row) && !running.hasSameServers(of: row)
    guard
      runsOtherProgram || usesOtherMembers || !running.hasSameFlags(of: row) || isTooOld(running)
    else {
      return nil
    }
    return OutdatedProcess(
      name: row.name, commandLine: running, row: row, runsOtherProgram: runsOtherProgram)
  }

  /// `table` is the desired process table, or nil for the one that this binary generates.
  func makeUpgradePlan(_ changes: [OutdatedProcess], under table: ProcessTable? = nil) throws
    -> UpgradePlan
  {
    var observed = UpgradePlan()
    observed.isSupervised = try ClusterProcesses(directory: directory).isSupervised()
    observed.isSupervisorOutdated = changes.contains { $0.row == nil }
    observed.skipsBackup = skipsBackup
    observed.components = try (table ?? ClusterCommandLines(plan, directory: directory).table).rows
      .map { row in
        UpgradePlan.Component(
          name: row.name, isMember: isMember(row.name),
          isOutdated: changes.contains { $0.name == row.name })
      }
    return observed
  }

  private func isTooOld(_ running: ProcessCommandLine) -> Bool {
    running.process.startTicks < earliestStartTicks
  }

  // MARK: - Checks

  /// Throws if the cluster cannot be upgraded now.
  func requireUpgradable(_ changes: [OutdatedProcess]) async throws {
    try await perform(try withCommandErrors(try makeUpgradePlan(changes).checkSteps), changes)
  }

  /// Throws if this binary cannot replace the one that is running.
  private func checkVersions(_ changes: [OutdatedProcess]) async throws {
    try ClusterProcesses(directory: directory).requireSupportedVersions(plan)
    guard let change = changes.first(where: \.runsOtherProgram) else { return }
    let old = KeelsonExecutable(change.commandLine.program)
    if !plan.members.isEmpty, old.storeFormat ?? 0 > StoreConfiguration.newestFormat {
      throw CommandError(
        "cannot switch to this keelson binary: the running version may have written a newer "
          + "store data format than this binary can read",
        advice: "see 'keelson help upgrades' for how to roll back")
    }
    guard plan.membership != nil, !isForced else { return }
    if let (store, records) = try await access.firstServingMember() {
      await store.close()
      if let violation = records.hostList.liveUpgradeViolation(records.reports) {
        throw CommandError(violation)
      }
    }
    guard !plan.roles.contains(.controlPlane) else { return }
    let client = BootstrapClient(directory: directory, loop: loop)
    for version in try await client.controlPlaneVersions(plan) {
      if let skewError = VersionSkew.skewViolation(
        to: ProductVersion.text, roles: plan.roles, controlPlane: version)
      {
        throw CommandError(skewError)
      }
    }
  }

  /// Throws unless every member is serving, because restarting another one could lose quorum.
  func requireAllMembersServing() async throws {
    for endpoint in plan.endpoints where !isForced {
      let store = HostStore(try access.client([endpoint]))
      do { _ = try await store.runAndClose { try await store.records() } } catch {
        throw CommandError(
          "the store member at \(endpoint) is not serving requests (\(error)); "
            + "the store could lose quorum if another member restarts",
          advice: "start or remove that member first, or use --force to continue anyway")
      }
    }
  }

  private func isMember(_ name: String) -> Bool { plan.members.contains { $0.name == name } }

  /// Prints how to update the add-ons. An upgrade does not change their objects, because other
  /// hosts may not be upgraded yet, and a rollback could not restore them.
  func printOutdatedAddOns() async {
    guard plan.roles.contains(.controlPlane), let store = try? HostStore(access.client()) else {
      return
    }
    // If the store is unavailable now, `keelson status` reports them later.
    let outdated = try? await store.runAndClose { try await store.outdatedAddOns() }
    for addOn in outdated ?? [] { printOutput("\n" + addOn.finding.text, terminator: "") }
  }

  // MARK: - Upgrade and rollback

  /// Returns the number of processes that were replaced.
  func apply() async throws -> Int {
    let upLock = try directory.acquireUpLock()
    let lock = try await replacement.acquireLock()
    let changes = try outdatedProcesses()
    try await perform(try withCommandErrors(try makeUpgradePlan(changes).steps), changes)
    try lock.unlock()
    try upLock.unlock()
    return changes.count
  }

  /// Performs steps of `UpgradePlan`. For steps that change the host, the caller must hold
  /// `up.lock` and `replacement.lock`. `previousTable` is set for a rollback.
  func perform(
    _ planned: [UpgradePlan.Step], _ changes: [OutdatedProcess], previousTable: ProcessTable? = nil
  ) async throws {
    var table = previousTable
    for step in planned {
      switch step {
      case .checkMembers: try await requireAllMembersServing()
      case .checkVersions:
        try await checkVersions(changes)
        if changes.compactMap(\.row).contains(where: plan.isAPIServer) {
          try APIServerOptions.checkFiles(namedBy: plan.apiServerFlags)
        }
      case .backUp:
        try await PreUpgradeBackup(plan: plan, directory: directory, loop: loop, steps: steps).run()
      case .savePreviousVersion:
        if try previous.saveExecutableAndTable(
          changes, of: try ClusterCommandLines(plan, directory: directory).table)
        {
          steps.printStep("previous version", "saved in \(directory.previous)")
        }
      case .renewCertificates:
        let starter = ClusterStarter(
          directory: directory, loop: loop, options: try .empty(), steps: steps)
        try await starter.prepareCertificates(plan, isNew: false)
      case .writeTable:
        if let previousTable {
          try RunningVersionFile(directory: directory).remove()
          try directory.withFilesLocked { try files.write(previousTable, of: plan) }
        } else {
          try RunningVersionFile(directory: directory).update()
          table = try files.writeAll()
        }
      case .replaceSupervisor:
        for change in changes where change.row == nil {
          try await replace(supervisor: change.commandLine.process)
        }
      case .replace(let name):
        if let row = table?[name] { try await replace(row) }
      case .updateRoles:
        guard plan.hasCAKeys else { continue }
        try await CertificateRolesUpgrade(
          plan: plan, directory: directory, loop: loop, steps: steps
        ).run()
        try await ReservedHostPorts.publish(to: access)
      case .labelNode:
        try await ControlPlaneLabel(loop: loop).addToFirstNode(of: plan, in: directory)
      }
    }
  }

  /// Rolls back to the version from before the last upgrade, nodes first.
  func rollBack() async throws {
    var table = try previous.readProcessTable()
    if let version = previous.program.build.version,
      let reason = VersionSkew.unsupportedReason(of: previous.program.path, version: version)
    {
      throw CommandError(
        "cannot roll back: \(reason)", advice: "see 'keelson help upgrades' for how to downgrade")
    }
    let upLock = try directory.acquireUpLock()
    let lock = try await replacement.acquireLock()
    let currentTable = try files.readProcessTable()
    // Add-ons may have been enabled or disabled since the upgrade.
    let addOns = currentTable.rows.filter(\.isAddOn).map { table[$0.name] ?? $0 }
    table.rows = table.rows.filter { !$0.isAddOn } + addOns
    let changes = try table.rows.compactMap(outdatedProcess)
    let rollback = try withCommandErrors(try makeUpgradePlan(changes, under: table).rollbackSteps)
    try await perform(rollback, changes, previousTable: table)
    try lock.unlock()
    try upLock.unlock()
  }

  private func replace(_ row: ProcessTable.Row) async throws {
    guard let change = try outdatedProcess(row) else { return }
    steps.printStep(row.name, try await replacement.replace(change.commandLine.process, by: row))
  }

  /// Makes the supervisor execute the new binary.
  private func replace(supervisor old: ProcessStatus) async throws {
    let processes = try ClusterProcesses(directory: directory)
    try processes.signal(old, .hangUp)
    try await loop.pollUntil(within: .seconds(10)) {
      CommandError(
        "timed out waiting for the cluster supervisor to restart with the new binary",
        advice: "see \(directory.logFile(of: "supervise"))")
    } _: { () -> Bool? in
      guard let running = try ProcessCommandLine(old) else { return nil }
      return try running.isRunningExecutable(try Machine.executablePath())
        && processes.isSupervised() ? true : nil
    }
    steps.printStep("supervisor", "restarted with the installed binary")
  }
}
