import Base
import ClusterCore
import CommandKit
import Cryptography
import EventLoop
import JSON
import Linux

/// The host agent's job that applies the cluster settings, and reports the result in the store.
struct HostSettingsUpdate {
  private let plan: ClusterPlan
  private let host: Host
  private let directory: ClusterDirectory
  private let loop: EventLoop
  private let logger: Logger

  private var local: HostSettings { HostSettings(directory: directory) }
  private var access: StoreClientFactory {
    StoreClientFactory(plan: plan, directory: directory, loop: loop)
  }
  private var bootstrap: BootstrapClient { BootstrapClient(directory: directory, loop: loop) }

  init(directory: ClusterDirectory, loop: EventLoop, logger: Logger) throws {
    plan = try ClusterPlan.readExisting(in: directory)
    host = try plan.requireMembership().host
    (self.directory, self.loop, self.logger) = (directory, loop, logger)
  }

  /// Returns the resulting state if it attempted to apply the settings, and nil otherwise.
  func run(_ records: ClusterRecords) async throws -> HostAgentReport.State? {
    guard records.hostList[host.name]?.uid == host.uid else { return nil }
    let (rollout, stored) = (records.settingsRollout, records.reports[host.uid])
    var report = stored ?? HostAgentReport(version: "")
    report.version = ProductVersion.text
    report.hasHostCertificates = try hasHostCertificates()
    let certificateSync = HostCertificateSync(plan: plan, directory: directory, loop: loop)
    report.caGeneration =
      try records.authorities.flatMap { try certificateSync.isUsingCAs($0) ? $0.generation : nil }
      ?? 0
    var attempt: HostAgentReport.State?
    if records.settings != nil {
      let (applied, values) = (try local.readAppliedSettings(), try local.values(in: plan))
      // Include the roles in the ID, because a new role may need a file that this host has not
      // received.
      if applied.isCurrent(rollout.id + "/\(host.roles)", local: values) {
        (report.settingsID, report.state, report.reason) = (rollout.id, .applied, "")
        report.overrides =
          applied.settings.differences(with: values, inherited: applied.inherited).overrides
      } else if rollout.mayStart(host) {
        attempt = try await applySettings(updating: &report)
        // `records` was stale. Do not save a report that is based on it, because that could
        // overwrite a failure that this host has reported.
        if attempt == nil { return nil }
      }
    }
    if report != stored || attempt != nil || rollout.state(of: host) == .applying {
      try await save(report)
    }
    return attempt
  }

  private func hasHostCertificates() throws -> Bool {
    try LeafCertificateSpec.all(of: plan, in: directory, withAddOns: false).filter(\.isRevocable)
      .allSatisfy {
        try PKIDirectory(cluster: directory).readCertificates($0.name).first?
          .covers(hostName: LeafCertificateSpec.hostName(ofUID: host.uid)) == true
      }
  }

  /// Returns nil if this host may not apply the settings yet.
  private func applySettings(updating report: inout HostAgentReport) async throws -> HostAgentReport
    .State?
  {
    let upLock = try directory.acquireUpLock()
    guard try ClusterPlan.readExisting(in: directory) == plan,
      var settings = try await lockSettings()
    else { return nil }
    let upgrade = HostUpgrade(plan: plan, directory: directory, loop: loop)
    let lock = try await upgrade.replacement.acquireLock()
    let (applied, values) = (try local.readAppliedSettings(), try local.values(in: plan))
    let (changes, overrides) = settings.differences(with: values, inherited: applied.inherited)
    (report.settingsID, report.overrides, report.reason) = (settings.id, overrides, "")
    settings.id += "/\(host.roles)"
    do {
      report.state = .waiting
      if changes[SettingKey.quota] != nil, !plan.members.isEmpty {
        try await upgrade.requireAllMembersServing()
      }
      report.state = .failed
      try await perform(applied.steps(to: settings, local: values), settings)
      report.state = .applied
      logger.info("applied the cluster settings", ["changed": changes.keys.sorted().commaSeparated])
    } catch {
      report.reason = error.messageWithoutAdvice
      logger.warn("failed to apply the cluster settings", ["error": report.reason])
    }
    try lock.unlock()
    try upLock.unlock()
    return report.state
  }

  /// Performs the steps, and rolls back to the previous settings if one fails.
  private func perform(_ steps: [AppliedSettings.Step], _ settings: ClusterSettings) async throws {
    let previousFiles = try local.fileContents()
    var (changed, keys): (ClusterPlan, [String]) = (plan, [])
    do {
      for step in steps {
        switch step {
        case .record(let applied): try local.saveAppliedSettings(applied)
        case .write(let changes):
          changed.setSettingValues(changes)
          try changed.checkSettings()
          keys = Array(changes.keys)
          try local.writeFiles(keys, contents: settings.files.compactMapValues(Base64.decode))
          try Files.update(directory.clusterFile, to: changed.encoded)
        case .restartComponents: try await restartComponents(of: changed)
        }
      }
    } catch {
      guard !keys.isEmpty else { throw error }
      try local.writeFiles(keys, contents: previousFiles)
      try Files.update(directory.clusterFile, to: plan.encoded)
      do {
        try await restartComponents(of: plan)
      } catch {
        logger.error("failed to return to the previous settings", ["error": "\(error)"])
      }
      throw error
    }
  }

  private func restartComponents(of plan: ClusterPlan) async throws {
    let files = DerivedClusterFiles(directory: directory)
    let table = try files.writeAll(program: try files.readProcessTable().program)
    let replacement = ProcessReplacement(plan: plan, directory: directory, loop: loop)
    for row in table.rows where row.name != HostMembership.hostAgentName && !row.isAddOn {
      let running = try ProcessCommandLine(
        try ClusterProcesses(directory: directory).process(row.name))
      if let running, try !running.hasSameFlags(of: row) || readsChangedFile(row) {
        _ = try await replacement.replace(running.process, by: row)
      } else {
        // Wait for the component anyway. After an interrupted update, it may already have the new
        // settings and be failing.
        try await ClusterReadiness(plan: plan, directory: directory, loop: loop).awaitProcess(
          row.name)
      }
    }
  }

  /// Whether the process is a scheduler whose configuration file changed after its start.
  private func readsChangedFile(_ row: ProcessTable.Row) throws -> Bool {
    guard row.arguments.contains(directory.schedulerFile) else { return false }
    return try Files.status(directory.schedulerFile).modifiedNanoseconds
      >= Files.status(directory.pidFile(of: row.name)).modifiedNanoseconds
  }

  // MARK: - The store

  private func lockSettings() async throws -> ClusterSettings? {
    guard plan.roles.contains(.controlPlane) else {
      return ClusterSettings(
        try await bootstrap.callAnyServer(.lockSettings, [:], plan)["settings"])
    }
    return try await access.withStore { try await $0.lockSettings(for: host, keyIn: directory) }
  }

  private func save(_ report: HostAgentReport) async throws {
    if plan.roles.isServer {
      try await access.withStore { try await $0.save(report, of: host) }
    } else {
      _ = try await bootstrap.callAnyServer(.report, report.json, plan)
    }
  }
}

extension [String] {
  var commaSeparated: String { joined(separator: ", ") }
}
