public import Base
import JSON
import NodeNetworkCore

/// The steps of `keelson settings`.
///
/// A multi-host cluster stores the settings, and each host agent applies them. A single host
/// applies them in the command.
public struct SettingsUpdate: Sendable {
  public let plan: ClusterPlan
  /// The new values by key. An empty value unsets a setting.
  public var changes: [String: String] = [:]
  public var lists = ListOptions()
  public var files: [String: Bytes] = [:]
  public var waits = true

  /// How long to wait for another host to take the settings lock. A running host takes it within
  /// this time.
  private static let idleTimeout = Duration.seconds(8)

  public init(_ plan: ClusterPlan) throws {
    if plan.membership != nil { try plan.requireControlPlane() }
    self.plan = plan
  }

  public var show: HostStep {
    guard plan.membership != nil else {
      return .withPlan { plan, _ in
        HostSettings(plan).withLocalValues { _, values, _ in
          .output(
            values.isEmpty
              ? "All settings have their defaults. To change one, run 'keelson settings set'.\n"
              : Self.table(of: values))
        }
      }
    }
    return HostStep.withStore(of: plan, HostSettings.read).then {
      Self.show($0.settings, in: $0.records)
    }
  }

  public var apply: HostStep {
    guard changes[SettingKey.overlay] == nil || !plan.nodeSettings.usesCNIPlugins else {
      return .update { _ in
        throw CommandError("cannot change the overlay of a cluster that uses CNI plugins")
      }
    }
    guard plan.membership != nil else { return [applyLocally, show] }
    let update = HostSettings(plan).withLocalValues { _, local, _ in
      let observe: HostStep = [HostSettings.read, .keys(.generateNonce)]
      return observe.transaction { host in
        var settings = try updated(host.settings ?? ClusterSettings(), local: local)
        settings.id = String(host.nonce.prefix(16))
        // Flags that are valid on their own may conflict with each other.
        var changed = plan
        changed.setSettingValues(settings.values)
        host.contents = Bytes(settings.json.text())
        let seal: HostStep = [.file(.validate(.settings(changed))), .keys(.seal)]
        return seal.then { [id = settings.id] in
          let value = EncryptedClusterSettings(id: id, sealed: $0.contents ?? Bytes()).json
          return .store(
            .commit($0.records.transaction([.put(ClusterRecords.settingsKey.text, value)])))
        }
      }
    }
    let saved = HostStep.output(
      "Saved the settings. To follow the progress, run 'keelson settings'.\n")
    let wait = HostStep.decide { awaitHosts(applied: [], lastProgress: $0.clock.instant) }
    return .withStore(
      of: plan,
      [changes[SettingKey.overlay].map(checkHosts) ?? [], update, waits ? [wait, show] : saved])
  }

  private var applyLocally: HostStep {
    let update = HostSettings(plan).withLocalValues { _, local, host in
      guard host.isSupervised else {
        throw CommandError(
          "the cluster is not running on this host", advice: "start it with '\(plan.startCommand)'")
      }
      let settings = try updated(ClusterSettings(), local: local)
      let restartsMembers = settings.values[SettingKey.quota] != nil
      return [
        .when(restartsMembers, HostUpgrade(plan).requireAllMembersServing).recovering {
          throw CommandError($0.messageWithoutAdvice, advice: "start that member first")
        },
        HostSettings(plan).write(settings.values, files: files, host),
        .when(
          plan.isStoreOnly && settings.values.keys.contains { $0 != SettingKey.quota },
          .report("sidecars", "get the new settings at their next start")),
      ]
    }
    let lock = HostStep.lockCommands().check {
      guard $0.files.plan != plan else { return }
      throw CommandError(
        "another command has changed the cluster", advice: "run this command again")
    }
    return [lock, .process(.read([])), .withReplacementLock(update)]
  }

  /// Returns the settings with the requested changes. `local` are this host's values.
  public func updated(_ current: ClusterSettings, local: [String: String]) throws -> ClusterSettings
  {
    var (settings, merged, changes) = (current, plan, changes)
    merged.setSettingValues(settings.values)
    try lists.apply(to: &merged)
    for key in lists.settingKeys { changes[key] = merged.settingValues[key] ?? "" }
    for (key, value) in changes.sorted(by: <) {
      guard
        !value.isEmpty || SettingKey.withDefaultValue.contains(key)
          || (settings.values[key] ?? local[key]) != nil
      else {
        throw InvalidFlagError(
          "the setting \"\(key)\" is not set; see 'keelson settings', or finish an interrupted change with 'keelson settings retry'"
        )
      }
      settings.set(key, to: value, local: local[key])
      settings.files[key] = files[key].map { Base64.encode($0) }
    }
    return settings
  }

  /// Fails if the change would disconnect a host that has no route without an overlay.
  private func checkHosts(forOverlay overlay: String) -> HostStep {
    HostStep.store(.readRecords).check { host in
      let network = try plan.requireMembership().hostNetwork
      guard overlay.isEmpty, !plan.network.bgp.isEnabled,
        let remote = host.allHosts.hosts.first(where: {
          $0.roles.contains(.node) && !network.contains($0.address)
        })
      else { return }
      throw CommandError(
        "the cluster needs an overlay, because \(remote.name) is in another subnet")
    }
  }

  /// Ends when a host has failed, or when no running host is left to apply the settings.
  private func awaitHosts(applied: Set<String>, lastProgress: Instant) -> HostStep {
    HostStep.store(.readRecords).then { host in
      let (records, rollout, now) = (host.records, host.records.settingsRollout, host.clock.instant)
      let new = records.hostList.hosts.filter {
        guard case .applied = rollout.state(of: $0) else { return false }
        return !applied.contains($0.name)
      }.map(\.name)
      let holder = records.settingsLockHolder.flatMap { records.reports[$0] }
      let isApplying =
        rollout.isLocked && (holder?.state != .waiting || holder?.settingsID != rollout.id)
      let progress = isApplying || !new.isEmpty ? now : lastProgress
      let isDone =
        applied.count + new.count >= records.hostList.hosts.count || rollout.failedHost != nil
        || !rollout.isLocked && now - progress > Self.idleTimeout
      return [
        .forEach(new) { .effect(.message(.notice("\($0) has applied the settings"))) },
        .when(
          !isDone,
          [
            .sleep(.milliseconds(200)),
            awaitHosts(applied: applied.union(new), lastProgress: progress),
          ]),
      ]
    } orElse: { error in
      .decide { host in
        // A store member may be restarting.
        guard host.clock.instant - lastProgress < .seconds(120) else { throw error }
        return [
          .sleep(.milliseconds(200)), awaitHosts(applied: applied, lastProgress: lastProgress),
        ]
      }
    }
  }

  // MARK: - Output

  private static func show(_ settings: ClusterSettings?, in records: ClusterRecords) -> HostStep {
    guard let settings else {
      return .output(
        "No setting was changed for all hosts. To change one, run 'keelson settings set'.\n")
    }
    let rollout = records.settingsRollout
    let hosts = records.hostList.hosts.map { [$0.name] + tableCells(rollout.state(of: $0)) }
    return HostStep.output(
      table(of: settings.values) + "\n"
        + TextTable.kubectl.text([["HOST", "STATE", "DETAILS"]] + hosts)
    ).check { _ in
      guard let failed = rollout.failedHost else { return }
      throw CommandError(
        "the update stopped because \(failed.name) could not apply the settings",
        advice: "change or unset the setting, or fix that host and run 'keelson settings retry'")
    }
  }

  private static func table(of values: [String: String]) -> String {
    let rows = values.filter { !$0.value.isEmpty }.sorted(by: <).map { key, value in
      guard SettingKey.files[key] == nil else { return [key, "sha256:" + value.prefix(12)] }
      if key == SettingKey.stubDomains { return [key, value] }
      return [
        key,
        value.split(byte: "\n").map { String($0.split(atFirst: "=")?.after ?? $0) }.commaSeparated,
      ]
    }
    return TextTable.kubectl.text([["SETTING", "VALUE"]] + rows)
  }

  private static func tableCells(_ state: SettingsRollout.State) -> [String] {
    switch state {
    case .applied(let overrides):
      ["Applied", overrides.isEmpty ? "-" : "keeps its own " + overrides.commaSeparated]
    case .applying: ["Applying", "-"]
    case .pending: ["Pending", "has not applied the settings yet; it may be off"]
    case .waiting(let reason): ["Waiting", reason]
    case .failed(let reason): ["Failed", reason]
    }
  }
}
