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

  private static let settingsSet = settingsUpdate(
    "set", summary: "Change settings, and wait until the hosts have applied them."
  ) { flags in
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
    flags.declareAsInUp("dns-stub-domain", "trusted-cidr")
    flags.declare("registries", .text, help: "file to use as registries.yaml on every node")
    flags.declare(
      "scheduler-config", .text, help: "file to use as scheduler.yaml on every control plane host")
  } request: { values, update in
    try update.request(ClusterOptions(common: values))
    try update.readFile(of: "registries", in: values, as: SettingKey.registries) {
      _ = try RegistrySettings($0, file: $1)
    }
    try update.readFile(of: "scheduler-config", in: values, as: SettingKey.scheduler) {
      _ = try SchedulerConfiguration(file: $1)
    }
    guard update.changes.isEmpty, update.lists.settingKeys.isEmpty else { return }
    throw InvalidFlagError("expected at least one setting; see 'keelson settings set --help'")
  }

  private static let settingsUnset = settingsUpdate(
    "unset", summary: "Return settings to their defaults on all hosts.", operands: "SETTING...",
    request: { values, update in
      guard !values.operands.isEmpty else {
        throw InvalidFlagError("expected one or more settings, as 'keelson settings' lists them")
      }
      for operand in values.operands { try update.unset(operand) }
    })

  private static let settingsRetry = settingsUpdate(
    "retry", summary: "Continue an update that has stopped because a host failed.")

  /// Returns a command that applies the changes that `request` adds to an update.
  private static func settingsUpdate(
    _ verb: String, summary: String, operands: String = "",
    declare: @escaping @Sendable (inout FlagSet) -> Void = { _ in },
    request: @escaping @Sendable (FlagValues, inout SettingsUpdate) throws -> Void = { _, _ in }
  ) -> Command {
    Command(verb, summary: summary) {
      var flags = FlagSet.forClusterCommand("keelson settings " + verb, operands: operands)
      flags.declare("no-wait", .boolean, help: "do not wait for the hosts to apply the settings")
      declare(&flags)
      return flags
    } runOnCluster: { values, plan, directory, loop in
      var update = try SettingsUpdate(plan)
      update.waits = !values.boolean("no-wait")
      try request(values, &update)
      try await directory.run(update.apply, loop: loop)
      return 0
    }
  }
}

extension SettingsUpdate {
  /// Adds the file that a flag names. `validate` gets its contents and its path.
  fileprivate mutating func readFile(
    of flag: String, in values: FlagValues, as key: String, validate: (Bytes, String) throws -> Void
  ) throws {
    guard let path = values.ifGiven(flag, values.text) else { return }
    try InvalidFlagError.withContext("--\(flag) \(path)") {
      guard try Files.status(path).size <= 256 << 10 else {
        throw InvalidFlagError("the file is larger than 256 KiB")
      }
      let contents = try Files.read(path)
      try validate(contents, path)
      (files[key], changes[key]) = (contents, Hex.encode(Digest.hash(contents, .sha256)))
    }
  }
}
