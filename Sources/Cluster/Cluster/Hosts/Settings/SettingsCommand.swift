import Base
import ClusterCore
public import CommandKit
import Daemons
import EventLoop
import ImageStoreCore
import Linux
import NodeNetworkCore
import Reconcilers

extension Command {
  public static let settings = Command(
    CommandTable(
      program: "keelson settings", summary: "Show or change the settings of all hosts.",
      rows: [settingsShow, settingsSet, settingsUnset, settingsRetry], defaultVerb: "show"),
    name: "settings")

  private static let settingsShow = Command(
    "show", summary: "Show the settings, and which hosts have applied them."
  ) {
    .forClusterCommand("keelson settings show")
  } runOnCluster: { _, plan, directory, loop in
    let session = try SettingsCommandRunner(plan: plan, directory: directory, loop: loop)
    return try session.printStatus(try await session.store.records())
  }

  private static let settingsSet = Command(
    "set", summary: "Change settings, and wait until the hosts have applied them."
  ) {
    var flags = FlagSet.forSettingsCommand("set")
    flags.declare(
      "agent-flag", .repeated, help: "flag for every node agent, as NAME=VALUE; can be repeated")
    flags.declare(
      "apiserver-flag", .repeated, help: "flag for every API server, as NAME=VALUE; can be repeated"
    )
    flags.declare("quota-backend-bytes", .integer, help: "storage quota of the store in bytes")
    flags.declare("proxy-mode", .text, help: "Service proxy mode: ipvs, nftables or auto")
    flags.declare(
      "overlay", .text,
      help: "encapsulation of pod traffic between nodes: none, vxlan, ipip or wireguard")
    flags.declareStubDomains()
    ProxyFlags.declareTrustedRanges(in: &flags)
    flags.declare("registries", .text, help: "file to use as registries.yaml on every node")
    flags.declare(
      "scheduler-config", .text, help: "file to use as scheduler.yaml on every control plane host")
    return flags
  } runOnCluster: { values, plan, directory, loop in
    let (lists, (changes, files)) = (try requestedLists(values), try requestedSettings(values))
    guard !changes.isEmpty || !lists.settingKeys.isEmpty else {
      throw InvalidFlagError("expected at least one setting; see 'keelson settings set --help'")
    }
    return try await SettingsCommandRunner(plan: plan, directory: directory, loop: loop)
      .updateSettings(changes, lists: lists, files: files, waits: !values.boolean("no-wait"))
  }

  private static let settingsUnset = Command(
    "unset", summary: "Return settings to their defaults on all hosts."
  ) {
    .forSettingsCommand("unset", operands: "SETTING...")
  } runOnCluster: { values, plan, directory, loop in
    guard !values.operands.isEmpty else {
      throw InvalidFlagError("expected one or more settings, as 'keelson settings' lists them")
    }
    var (changes, lists): ([String: String], ListOptions) = ([:], ListOptions())
    for operand in values.operands {
      let namesOneEntry =
        operand.contains(byte: "=")
        || [SettingKey.stubDomains, SettingKey.trustedRanges].contains {
          operand.hasPrefix(bytes: $0 + ".")
        }
      if namesOneEntry { try lists.unset(operand) } else { changes[operand] = "" }
    }
    return try await SettingsCommandRunner(plan: plan, directory: directory, loop: loop)
      .updateSettings(changes, lists: lists, files: [:], waits: !values.boolean("no-wait"))
  }

  private static let settingsRetry = Command(
    "retry", summary: "Continue an update that has stopped because a host failed."
  ) {
    .forSettingsCommand("retry")
  } runOnCluster: { values, plan, directory, loop in
    try await SettingsCommandRunner(plan: plan, directory: directory, loop: loop)
      .updateSettings([:], lists: ListOptions(), files: [:], waits: !values.boolean("no-wait"))
  }
}

extension FlagSet {
  fileprivate static func forSettingsCommand(_ verb: String, operands: String = "") -> FlagSet {
    var flags = FlagSet.forClusterCommand("keelson settings " + verb, operands: operands)
    flags.declare("no-wait", .boolean, help: "do not wait for the hosts to apply the settings")
    return flags
  }
}

/// Returns the changes that `settings set` makes to lists.
private func requestedLists(_ values: FlagValues) throws -> ListOptions {
  let lists = try ListOptions(values)
  let flags = lists[.agentFlags].added + lists[.apiServerFlags].added
  guard !flags.contains(where: { $0.contains(byte: "\n") }) else {
    throw InvalidFlagError("the value of a flag must not contain a line break")
  }
  for name in ["node-labels", "register-with-taints"]
  where lists.settingKeys.contains(SettingKey.agentFlag + name) {
    throw InvalidFlagError(
      "--agent-flag: --\(name) describes one node; use 'kubectl label' or 'taint'")
  }
  guard !lists.settingKeys.contains(SettingKey.agentFlag + "node-external-ip") else {
    throw InvalidFlagError("--agent-flag: use 'keelson up --external-address' on each host instead")
  }
  return lists
}

/// Validates the other flags of `settings set`, and returns the values and the files by key.
private func requestedSettings(_ values: FlagValues) throws -> ([String: String], [String: Bytes]) {
  var changes: [String: String] = [:]
  if let quota = try ClusterOptions.quotaBytes(values) { changes[SettingKey.quota] = "\(quota)" }
  if values.isGiven("proxy-mode") {
    changes[SettingKey.proxyMode] = try ProxyFlags(values: values).mode()?.rawValue ?? ""
  }
  if values.isGiven("overlay") {
    let overlay = try ProxyFlags(values: values).overlayMode()
    changes[SettingKey.overlay] = overlay == .hostRoutes ? "" : overlay.rawValue
  }
  var files: [String: Bytes] = [:]
  let fileFlags = [
    ("registries", SettingKey.registries), ("scheduler-config", SettingKey.scheduler),
  ]
  for (flag, key) in fileFlags where values.isGiven(flag) {
    let path = values.text(flag)
    try InvalidFlagError.withContext("--\(flag) \(path)") {
      guard try Files.status(path).size <= 256 << 10 else {
        throw InvalidFlagError("the file is larger than 256 KiB")
      }
      let contents = try Files.read(path)
      if key == SettingKey.registries {
        _ = try RegistrySettings(contents, file: path)
      } else {
        _ = try SchedulerConfiguration(file: path)
      }
      (files[key], changes[key]) = (contents, SettingKey.value(ofFile: contents))
    }
  }
  return (changes, files)
}

/// Implements `keelson settings` on a control plane host.
private struct SettingsCommandRunner {
  let plan: ClusterPlan
  let directory: ClusterDirectory
  let loop: EventLoop
  let store: HostStore

  /// How long to wait for another host to take the settings lock. A running host takes it within
  /// this time.
  private static let idleTimeout = Duration.seconds(8)

  init(plan: ClusterPlan, directory: ClusterDirectory, loop: EventLoop) throws {
    guard plan.membership != nil else {
      throw CommandError(
        "this command requires a multi-host cluster, but this is a single-host cluster",
        advice: "pass the settings to 'keelson up'")
    }
    try plan.requireControlPlane()
    (self.plan, self.directory, self.loop) = (plan, directory, loop)
    store = HostStore(try StoreClientFactory(plan: plan, directory: directory, loop: loop).client())
  }

  func updateSettings(
    _ changes: [String: String], lists: ListOptions, files: [String: Bytes], waits: Bool
  ) async throws -> Int32 {
    let local = try HostSettings(directory: directory).values(in: plan)
    if let overlay = changes[SettingKey.overlay] { try await checkHosts(forOverlay: overlay) }
    try await store.updateSettings(keyIn: directory) { settings in
      var (merged, changes) = (plan, changes)
      merged.setSettingValues(settings.values)
      try lists.apply(to: &merged)
      for key in lists.settingKeys { changes[key] = merged.settingValues[key] ?? "" }
      for (key, value) in changes {
        guard
          !value.isEmpty || SettingKey.withDefaultValue.contains(key)
            || (settings.values[key] ?? local[key]) != nil
        else { throw InvalidFlagError("the setting \"\(key)\" is not set; see 'keelson settings'") }
        settings.set(key, to: value, local: local[key])
        settings.files[key] = files[key].map { Base64.encode($0) }
      }
      // Flags that are valid on their own may conflict with each other.
      var changed = plan
      changed.setSettingValues(settings.values)
      try changed.checkSettings()
    }
    guard waits else {
      printOutput("Saved the settings. To follow the progress, run 'keelson settings'.")
      return 0
    }
    return try printStatus(try await waitForHostsToApplySettings())
  }

  /// Throws if the change would disconnect a host that keeps the old overlay, or that has no route
  /// without an overlay.
  private func checkHosts(forOverlay overlay: String) async throws {
    let health = try await ClusterObserver(plan: plan, directory: directory, loop: loop).health()
    let nodes = health.snapshot.hosts.filter { $0.roles.contains(.node) }
    guard !plan.nodeSettings.usesCNIPlugins else {
      throw CommandError("cannot change the overlay of a cluster that uses CNI plugins")
    }
    let network = try plan.requireMembership().hostNetwork
    if overlay.isEmpty, !plan.network.bgp.isEnabled,
      let remoteNode = nodes.first(where: { IPv4Address($0.address).map(network.contains) == false }
      )
    {
      throw CommandError(
        "the cluster needs an overlay, because \(remoteNode.name) is in another subnet")
    }
  }

  /// Returns when a host has failed, or when no running host is left to apply the settings.
  private func waitForHostsToApplySettings() async throws -> ClusterRecords {
    var (applied, lastProgress): (Set<String>, Instant) = ([], Machine.now())
    while true {
      // A store member may be restarting.
      if let records = try? await store.records() {
        let (rollout, hosts) = (records.settingsRollout, records.hostList.hosts)
        for host in hosts {
          guard case .applied = rollout.state(of: host), applied.insert(host.name).inserted else {
            continue
          }
          printError("\(host.name) has applied the settings")
          lastProgress = Machine.now()
        }
        let holder = records.settingsLockHolder.flatMap { records.reports[$0] }
        if rollout.isLocked, holder?.state != .waiting || holder?.settingsID != rollout.id {
          lastProgress = Machine.now()
        }
        let isDone = applied.count >= hosts.count || rollout.failedHost != nil
        if isDone || !rollout.isLocked && Machine.now() - lastProgress > Self.idleTimeout {
          return records
        }
      } else if Machine.now() - lastProgress > .seconds(120) {
        return try await store.records()
      }
      try await loop.sleep(for: .milliseconds(200))
    }
  }

  /// Prints the settings and the hosts, and returns 1 if a host has failed.
  func printStatus(_ records: ClusterRecords) throws -> Int32 {
    guard let settings = try records.settings?.decrypted(in: directory) else {
      printOutput(
        "No setting was changed for all hosts. To change one, run 'keelson settings set'.")
      return 0
    }
    let rows = settings.values.filter { !$0.value.isEmpty }.sorted(by: <).map { key, value in
      guard SettingKey.files[key] == nil else { return [key, "sha256:" + value.prefix(12)] }
      if key == SettingKey.stubDomains { return [key, value] }
      let lines = value.split(byte: "\n").map { String($0.split(atFirst: "=")?.after ?? $0) }
      return [key, lines.commaSeparated]
    }
    printOutput(TextTable.kubectl.text([["SETTING", "VALUE"]] + rows))
    let rollout = records.settingsRollout
    let hosts = records.hostList.hosts.map { [$0.name] + Self.tableCells(rollout.state(of: $0)) }
    printOutput(TextTable.kubectl.text([["HOST", "STATE", "DETAILS"]] + hosts), terminator: "")
    guard let failed = rollout.failedHost else { return 0 }
    throw CommandError(
      "the update stopped because \(failed.name) could not apply the settings",
      advice: "change or unset the setting, or fix that host and run 'keelson settings retry'")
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
