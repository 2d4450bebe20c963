import AddOnBundles
import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgentCore
import StoreClient

/// The items of the production checklist that concern the hosts and the cluster's settings.
extension ClusterChecks {
  func runProductionChecks() async {
    await report.run("availability", checkAvailability)
    await report.run("boot", checkStartAtBoot)
    await report.run("backups", checkBackups)
    await report.run("encryption", checkEncryption)
    await report.run("audit", checkAuditLog)
    await report.run("host access", checkJoinTokens)
    await report.run("monitoring", checkMonitorAuthentication)
    await report.run("objects", checkWorkloads)
  }

  private func checkAvailability() {
    guard let membership = plan.membership else {
      return report.fail(
        "the cluster has one host",
        fix: "run 'keelson init --convert', then join hosts; see 'keelson help host-changes'")
    }
    let stores = plan.otherServers(with: .store).count + (plan.roles.contains(.store) ? 1 : 0)
    report.expect(
      stores == 3 || stores == 5, "store hosts: \(stores)",
      fix: "use three or five: run 'keelson token create --roles store'")
    let servers = plan.otherServers(with: .controlPlane).count + 1
    report.expect(
      servers >= 2, "control plane hosts: \(servers)",
      fix: "use at least two: run 'keelson token create --roles control-plane'")
    report.expect(
      membership.apiAddress != nil || !membership.apiNames.isEmpty,
      "the API has a virtual IP or a name", else: "clients reach the API through a single host",
      fix: "run 'keelson up --api-address ADDRESS'")
  }

  private func checkStartAtBoot() throws {
    let wantsDirectory = "/etc/systemd/system/multi-user.target.wants"
    let units = Files.exists(wantsDirectory) ? try Files.list(wantsDirectory) : []
    report.expect(
      units.contains { $0 == "keelson.service" || $0.hasPrefix(bytes: "keelson@") },
      "systemd starts Keelson at boot", else: "systemd does not start Keelson at boot",
      fix: "run 'systemctl enable keelson'")
  }

  private func checkBackups() async throws {
    let settings = try await StoredBackupSettings(from: store).settings
    guard settings.isEnabled else {
      return report.fail(
        "scheduled backups are off", fix: "run 'keelson backups config --schedule on'")
    }
    if settings.isPaused {
      return report.fail(BackupSettings.pauseMessage, fix: BackupSettings.pauseFix)
    }
    let host = try await HostBackupSettings(settings, access: store)
    let upload = "run 'keelson backups config --s3 s3://BUCKET/PREFIX/'"
    if settings.s3 != nil {
      report.pass("backups are uploaded to S3")
    } else if let path = settings.directory {
      report.warn("make sure that \(path) is on another machine", fix: "or " + upload)
    } else {
      report.fail("backups stay on the cluster's hosts", fix: upload)
    }
    try checkBackupEncryption(settings)
    report.expect(
      !host.needsKeyExport, "backups need no key that exists only in the cluster",
      else: "the backup key has not been exported", fix: BackupKey.exportAdvice)
    if settings.includesVolumes { return report.pass("backups include volumes") }
    report.warn(
      "backups do not include volumes",
      fix: "back them up separately, or run 'keelson backups config --volumes'")
  }

  private func checkBackupEncryption(_ settings: BackupSettings) throws {
    guard !settings.isPlaintext else {
      return report.fail(
        "backups are not encrypted", fix: "run 'keelson backups config --plaintext=false'")
    }
    let series = BackupSeries.Kind.allCases.map(plan.backupSeries)
    let directories = Set([directory.backups, settings.directory].compactMap { $0 })
    let unencrypted = try directories.sorted().filter { Files.exists($0) }.flatMap { directory in
      try Files.list(directory).sorted().filter { name in
        !name.hasSuffix(bytes: BackupSeries.Format.encryptedArchive.rawValue)
          && series.contains { $0.creationTime(of: name) != nil }
      }.map { "\(directory)/\($0)" }
    }
    report.expect(
      unencrypted.isEmpty, "backups are encrypted", else: "earlier backups are not encrypted",
      fix: "when an encrypted backup exists, delete " + unencrypted.joined(separator: " "))
  }

  private func checkEncryption() throws {
    guard plan.roles.contains(.store) else { return }
    let file = directory.privateKeyFile("store-encryption")
    report.expect(
      try directory.storeKey() != nil, "this host has a key for the store's files",
      else: "the store's files on this host are not encrypted",
      fix: "run '(umask 077; openssl rand -base64 32 > \(file)); keelson down; keelson up'")
  }

  private func checkAuditLog() throws {
    func logPath(in flags: [String]) -> String? {
      flags.compactMap { $0.removingPrefix("--audit-log-path=") }.last
    }
    if ["", "/dev/null"].contains(logPath(in: plan.apiServerFlags)) {
      let command = plan.membership == nil ? "keelson up --unset" : "keelson settings unset"
      let setting = SettingKey.apiServerFlag + "audit-log-path"
      return report.fail("the audit log is turned off", fix: "run '\(command) \(setting)'")
    }
    let processes = try ClusterProcesses(directory: directory)
    let running = try plan.apiServers.compactMap { try processes.process($0.name) }.compactMap {
      try HostProcess(inspecting: $0, expecting: Machine.executablePath())
    }
    report.expect(
      running.allSatisfy { logPath(in: $0.arguments) != nil }, "the API servers write an audit log",
      else: "a running API server has no audit log", fix: "run 'keelson upgrade apply'")
  }

  private func checkJoinTokens() throws {
    let timeLeft = try directory.joinTokenTimeLeft()
    let fix = "run 'keelson token list', and 'keelson token delete ID'"
    guard timeLeft > .zero else { return report.pass("no join token is valid") }
    guard timeLeft > .seconds(86_400) else {
      return report.warn("a join token is still valid, but expires within a day", fix: fix)
    }
    report.fail("a join token is valid for more than a day", fix: fix)
  }

  /// Applies only if the add-on runs on this host. `checkWorkloads` checks whether it is enabled on
  /// any host.
  private func checkMonitorAuthentication() throws {
    let host = AddOnHostFiles(addOn: try .named("monitoring"), plan: plan, directory: directory)
    guard let installation = try host.readInstallation() else { return }
    report.expect(
      host.makeContext(installation).settings["authentication"] == "token",
      "the monitor requires credentials", else: "every pod can read all metrics",
      fix: "run 'keelson addon enable monitoring --set authentication=token'")
  }
}
