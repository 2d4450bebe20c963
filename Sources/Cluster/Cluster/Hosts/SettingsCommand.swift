import Base
import ClusterCore
public import CommandKit
import Cryptography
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
    try await directory.run(try SettingsUpdate(plan).show, loop: loop)
    return 0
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
    var update = try SettingsUpdate(plan)
    (update.changes, update.lists, update.files) = (changes, lists, files)
    return try await update.run(values, in: directory, loop: loop)
  }

  private static let settingsUnset = Command(
    "unset", summary: "Return settings to their defaults on all hosts."
  ) {
    .forSettingsCommand("unset", operands: "SETTING...")
  } runOnCluster: { values, plan, directory, loop in
    guard !values.operands.isEmpty else {
      throw InvalidFlagError("expected one or more settings, as 'keelson settings' lists them")
    }
    var update = try SettingsUpdate(plan)
    for operand in values.operands {
      let namesOneEntry =
        operand.contains(byte: "=")
        || [SettingKey.stubDomains, SettingKey.trustedRanges].contains {
          operand.hasPrefix(bytes: $0 + ".")
        }
      if namesOneEntry { try update.lists.unset(operand) } else { update.changes[operand] = "" }
    }
    return try await update.run(values, in: directory, loop: loop)
  }

  private static let settingsRetry = Command(
    "retry", summary: "Continue an update that has stopped because a host failed."
  ) {
    .forSettingsCommand("retry")
  } runOnCluster: { values, plan, directory, loop in
    try await SettingsUpdate(plan).run(values, in: directory, loop: loop)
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
      (files[key], changes[key]) = (contents, Hex.encode(Digest.hash(contents, .sha256)))
    }
  }
  return (changes, files)
}

extension SettingsUpdate {
  fileprivate func run(_ values: FlagValues, in directory: ClusterDirectory, loop: EventLoop)
    async throws -> Int32
  {
    var update = self
    update.waits = !values.boolean("no-wait")
    try await directory.run(update.apply, loop: loop)
    return 0
  }
}
