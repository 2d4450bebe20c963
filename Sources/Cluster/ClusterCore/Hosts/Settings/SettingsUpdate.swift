public import Base
import EtcdAPI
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

  /// Adds the options of `settings set`.
  public mutating func request(_ options: ClusterOptions) throws(InvalidFlagError) {
    lists = options.lists
    changes[SettingKey.quota] = options.storeQuotaBytes?.description
    changes[SettingKey.proxyMode] = options.proxyMode.map { $0?.rawValue ?? "" }
    changes[SettingKey.overlay] = options.overlay.map { $0 == .hostRoutes ? "" : $0.rawValue }
    let flags = lists[.agentFlags].added + lists[.apiServerFlags].added
    guard !flags.contains(where: { $0.contains(byte: "\n") }) else {
      throw InvalidFlagError("the value of a flag must not contain a line break")
    }
    for name in NodeSettings.flagsOfOneNode
    where lists.settingKeys.contains(SettingKey.agentFlag + name) {
      throw InvalidFlagError(
        name == "node-external-ip"
          ? "--agent-flag: use 'keelson up --external-address' on each host instead"
          : "--agent-flag: --\(name) describes one node; use 'kubectl label' or 'taint'")
    }
  }

  /// Adds an operand of `settings unset`, which names a setting or one entry of it.
  public mutating func unset(_ name: String) throws(InvalidFlagError) {
    let prefixes = [SettingKey.stubDomains + ".", SettingKey.trustedRanges + "."]
    let isEntry = name.contains(byte: "=") || prefixes.contains { name.hasPrefix(bytes: $0) }
    if isEntry { try lists.unset(name) } else { changes[name] = "" }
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
        let validate = HostStep.file(.validate(.settings(plan.withSettingValues(settings.values))))
        host.contents = Bytes(settings.json.text())
        return HostStep.sequence([validate, .keys(.seal)]).then { [id = settings.id] in
          let value = EncryptedClusterSettings(id: id, text: Base64.encode($0.contents ?? Bytes()))
          let put = RequestOp.put(ClusterRecords.settingsKey.text, value.json)
          return .store(.commit($0.records.transaction([put])))
        }
      }
    }
    let saved = HostStep.output(
      "Saved the settings. To follow the progress, run 'keelson settings'.\n")
    let wait = HostStep.decide { awaitHosts(applied: [], lastProgress: $0.clock.instant) }
    let keys = changes.keys + lists.settingKeys
    let sidecars = HostStep.when(
      plan.isStoreCluster && keys.contains { $0 != SettingKey.quota },
      .output("Sidecars get the new settings at their next start.\n"))
    let check = changes[SettingKey.overlay].map(checkHosts) ?? []
    return .withStore(of: plan, [check, update, waits ? [wait, show] : saved, sidecars])
  }

  private var applyLocally: HostStep {
    let update = HostSettings(plan).withLocalValues { _, local, host in
      guard host.isSupervised else {
        throw CommandError(
          "the cluster is not running on this host", advice: "start it with '\(plan.startCommand)'")
      }
      // An interrupted command has saved its change, but left components with the older flags.
      let isRepeated = host.table(of: plan).rows.contains {
        !$0.isAddOn && host.processes[$0.name]?.hasSameFlags(of: $0) == false
      }
      let settings = try updated(ClusterSettings(), local: local, isRepeated: isRepeated)
      let restartsMembers = settings.values[SettingKey.quota] != nil
      return [
        .when(restartsMembers, HostUpgrade(plan).requireAllMembersServing).recovering {
          throw CommandError($0.messageWithoutAdvice, advice: "start that member first")
        },
        HostSettings(plan).write(
          settings.values, files: files, isResumed: settings.values.isEmpty, host),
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
    let inspect = HostStep.decide { .process(.inspect($0.table(of: plan))) }
    return [lock, .withReplacementLock([inspect, update])]
  }

  /// Returns the settings with the requested changes. `local` are this host's values. With
  /// `isRepeated`, settings may have been unset already.
  func updated(_ current: ClusterSettings, local: [String: String], isRepeated: Bool = false) throws
    -> ClusterSettings
  {
    var (settings, merged, changes) = (current, plan.withSettingValues(current.values), changes)
    try lists.apply(to: &merged, isRepeated: isRepeated)
    for key in lists.settingKeys { changes[key] = merged.settingValues[key] ?? "" }
    for (key, value) in changes.sorted(by: <) {
      let isSet = (current.values[key] ?? local[key]) != nil
      if value.isEmpty, !isSet, !isRepeated, !SettingKey.withDefaultValue.contains(key) {
        throw InvalidFlagError(
          "the setting \"\(key)\" is not set; see 'keelson settings', or finish an interrupted "
            + "change with 'keelson settings retry'")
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
    let pause = HostStep.sleep(.milliseconds(200))
    // A store member may be restarting.
    let read = HostStep.store(.readRecords).retrying(
      within: .seconds(120), every: .milliseconds(200))
    return read.then { host in
      let (rollout, now) = (host.records.settingsRollout, host.clock.instant)
      let new = rollout.hosts.hosts.filter {
        guard case .applied = rollout.state(of: $0) else { return false }
        return !applied.contains($0.name)
      }.map(\.name)
      let holder = rollout.lockHolder.flatMap { rollout.reports[$0] }
      let isApplying =
        rollout.isLocked && (holder?.state != .waiting || holder?.settingsID != rollout.id)
      let progress = isApplying || !new.isEmpty ? now : lastProgress
      let isDone =
        applied.count + new.count >= rollout.hosts.hosts.count || rollout.failedHost != nil
        || !rollout.isLocked && now - progress > Self.idleTimeout
      return [
        .forEach(new) { .effect(.message(.notice("\($0) has applied the settings"))) },
        .when(!isDone, [pause, awaitHosts(applied: applied.union(new), lastProgress: progress)]),
      ]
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
      let flags = value.split(byte: "\n").map { String($0.split(atFirst: "=")?.after ?? $0) }
      return [key, flags.commaSeparated]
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
