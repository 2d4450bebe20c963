import AddOnBundles
import Base
import ClusterCore
import CommandKit
import EventLoop
import Linux
import NodeAgentCore
import StoreClient

/// The items of the production checklist that concern the hosts and the cluster's settings.
struct ProductionChecks {
  let store: StoreClientFactory

  private var plan: ClusterPlan { store.plan }

  func run(into report: inout DoctorReport) async {
    await report.runCheck("availability") { checkAvailability() }
    await report.runCheck("boot") { try checkStartAtBoot() }
    await report.runCheck("backups") { try await checkBackups() }
    await report.runCheck("encryption") { try checkEncryption() }
    await report.runCheck("audit") { try checkAuditLog() }
    await report.runCheck("host access") { try checkJoinTokens() }
    await report.runCheck("monitoring") { try checkMonitoring() }
    await WorkloadChecks(store: store).run(into: &report)
  }

  private func checkAvailability() -> [CheckResult] {
    guard let membership = plan.membership else {
      return [
        .failed(
          "the cluster has one host",
          fix: "run 'keelson init --convert', then join hosts; see 'keelson help host-changes'")
      ]
    }
    let stores = plan.otherServers(with: .store).count + (plan.roles.contains(.store) ? 1 : 0)
    let servers = plan.otherServers(with: .controlPlane).count + 1
    return [
      .expect(
        stores == 3 || stores == 5, "store hosts: \(stores)",
        fix: "use three or five: run 'keelson token create --roles store'"),
      .expect(
        servers >= 2, "control plane hosts: \(servers)",
        fix: "use at least two: run 'keelson token create --roles control-plane'"),
      .expect(
        membership.apiAddress != nil || !membership.apiNames.isEmpty,
        "the API has a virtual IP or a name", else: "clients reach the API through a single host",
        fix: "run 'keelson up --api-address ADDRESS'"),
    ]
  }

  private func checkStartAtBoot() throws -> [CheckResult] {
    let wantsDirectory = "/etc/systemd/system/multi-user.target.wants"
    let units = Files.exists(wantsDirectory) ? try Files.list(wantsDirectory) : []
    return [
      .expect(
        units.contains { $0 == "keelson.service" || $0.hasPrefix(bytes: "keelson@") },
        "systemd starts Keelson at boot", else: "systemd does not start Keelson at boot",
        fix: "run 'systemctl enable keelson'")
    ]
  }

  private func checkBackups() async throws -> [CheckResult] {
    let settings = try await StoredBackupSettings(from: store).settings
    guard settings.isEnabled else {
      return [
        .failed("scheduled backups are off", fix: "run 'keelson backups config --schedule on'")
      ]
    }
    if settings.isPaused {
      return [.failed(BackupSettings.pauseMessage, fix: BackupSettings.pauseFix)]
    }
    let upload = "run 'keelson backups config --s3 s3://BUCKET/PREFIX/'"
    var destination = CheckResult.expect(
      settings.s3 != nil, "backups are uploaded to S3", else: "backups stay on the cluster's hosts",
      fix: upload)
    if settings.s3 == nil, let path = settings.directory {
      destination = .warning("make sure that \(path) is on another machine", fix: "or " + upload)
    }
    let host = try await HostBackupSettings(settings, access: store)
    return [
      destination, try checkBackupEncryption(settings),
      .expect(
        !host.needsKeyExport, "backups need no key that exists only in the cluster",
        else: "the backup key has not been exported", fix: BackupKey.exportAdvice),
      settings.includesVolumes
        ? .passed("backups include volumes")
        : .warning(
          "backups do not include volumes",
          fix: "back them up separately, or run 'keelson backups config --volumes'"),
    ]
  }

  private func checkBackupEncryption(_ settings: BackupSettings) throws -> CheckResult {
    guard !settings.isPlaintext else {
      return .failed(
        "backups are not encrypted", fix: "run 'keelson backups config --plaintext=false'")
    }
    let series = BackupSeries.Kind.allCases.map(plan.backupSeries)
    let directories = Set([store.directory.backups, settings.directory].compactMap { $0 })
    let unencrypted = try directories.sorted().filter { Files.exists($0) }.flatMap { directory in
      try Files.list(directory).sorted().filter { name in
        !name.hasSuffix(bytes: BackupSeries.Format.encryptedArchive.rawValue)
          && series.contains { $0.creationTime(of: name) != nil }
      }.map { "\(directory)/\($0)" }
    }
    return .expect(
      unencrypted.isEmpty, "backups are encrypted", else: "earlier backups are not encrypted",
      fix: "when an encrypted backup exists, delete " + unencrypted.joined(separator: " "))
  }

  private func checkEncryption() throws -> [CheckResult] {
    guard plan.roles.contains(.store) else { return [] }
    return [
      .expect(
        try store.directory.storeKey() != nil, "this host has a key for the store's files",
        else: "the store's files on this host are not encrypted",
        fix:
          "run '(umask 077; openssl rand -base64 32 > \(store.directory.privateKeyFile("store-encryption"))); "
          + "keelson down; keelson up'")
    ]
  }

  private func checkAuditLog() throws -> [CheckResult] {
    let setting = SettingKey.apiServerFlag + "audit-log-path"
    if let path = Self.flagValue(of: "audit-log-path", in: plan.apiServerFlags),
      ["", "/dev/null"].contains(path)
    {
      let command = plan.membership == nil ? "keelson up --unset" : "keelson settings unset"
      return [.failed("the audit log is turned off", fix: "run '\(command) \(setting)'")]
    }
    let processes = try ClusterProcesses(directory: store.directory)
    let running = try plan.apiServers.compactMap {
      try processes.process($0.name).flatMap {
        try HostProcess(inspecting: $0, expecting: Machine.executablePath())
      }
    }
    return [
      .expect(
        running.allSatisfy { Self.flagValue(of: "audit-log-path", in: $0.arguments) != nil },
        "the API servers write an audit log", else: "a running API server has no audit log",
        fix: "run 'keelson upgrade apply'")
    ]
  }

  private func checkJoinTokens() throws -> [CheckResult] {
    let timeLeft = try store.directory.joinTokenTimeLeft()
    let fix = "run 'keelson token list', and 'keelson token delete ID'"
    guard timeLeft > .zero else { return [.passed("no join token is valid")] }
    return [
      timeLeft > .seconds(86_400)
        ? .failed("a join token is valid for more than a day", fix: fix)
        : .warning("a join token is still valid, but expires within a day", fix: fix)
    ]
  }

  /// Checks that the monitor requires authentication, if the add-on runs on this host.
  /// `WorkloadChecks` checks whether it is enabled on any host.
  private func checkMonitoring() throws -> [CheckResult] {
    let host = AddOnHostFiles(
      addOn: try .named("monitoring"), plan: plan, directory: store.directory)
    guard let installation = try host.readInstallation() else { return [] }
    return [
      .expect(
        host.makeContext(installation).settings["authentication"] == "token",
        "the monitor requires credentials", else: "every pod can read all metrics",
        fix: "run 'keelson addon enable monitoring --set authentication=token'")
    ]
  }

  private static func flagValue(of name: String, in flags: [String]) -> String? {
    flags.compactMap { $0.removingPrefix("--\(name)=") }.last
  }
}
