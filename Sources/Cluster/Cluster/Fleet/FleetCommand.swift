import Base
import ClusterCore
public import CommandKit
import Cryptography
import EventLoop
import JSON
import Linux

extension Command {
  public static let fleet = Command(
    CommandTable(
      program: "keelson fleet",
      summary: "Set up, repair, upgrade and reboot hosts over SSH from an inventory file.",
      rows: [
        makeFleetCommand("plan", "Show how the hosts differ from the inventory file."),
        makeFleetCommand("apply", "Change the hosts to match the inventory file."), fleetReboot,
        fleetCompare,
      ]), name: "fleet")

  private static let fleetReboot = Command(
    "reboot", summary: "Drain and reboot the hosts one at a time.", operands: .files
  ) {
    var flags = FlagSet(command: "keelson fleet reboot", operands: "FILE [HOST...]")
    flags.declare(
      "allow-downtime", .boolean,
      help: "also reboot a host without which the store, the API or all pods are unavailable")
    flags.declare(
      "timeout", .duration, default: "15m",
      help: "maximum time for each drain, each boot and each recovery")
    return flags
  } runAsync: { values, loop in
    guard let file = values.operands.first else {
      throw InvalidFlagError("expected an inventory file; see 'keelson help fleet' for an example")
    }
    let steps = try FleetReboot.steps(
      for: Array(values.operands.dropFirst()), among: try readInventory(file).hosts,
      allowsDowntime: values.boolean("allow-downtime"), timeout: values.duration("timeout"))
    try await runOnRemoteHosts(steps, loop: loop)
    return 0
  }

  private static let fleetCompare = Command(
    "__compare", summary: "Print the settings that differ on this host, for keelson fleet."
  ) {
    .forClusterCommand("keelson fleet __compare", operands: "NAME=VALUE...")
  } runOnCluster: { values, plan, _, _ in
    func applying(_ settings: [String]) throws -> ClusterPlan {
      let given = try FlagSet.ofInit.parse(settings.map { "--" + $0 })
      var plan = plan
      try ClusterOptions(given).apply(to: &plan)
      if let address = try given.address("api-address") { plan.membership?.apiAddress = address }
      return plan
    }
    let current = try applying([])
    let names = Dictionary(grouping: values.operands) { String($0.prefix { $0 != "=" }) }
      .filter { (try? applying($0.value)) != current }.keys.sorted()
    if !names.isEmpty { printOutput("keelson-differs " + names.joined(separator: ", ")) }
    return 0
  }

  private static func makeFleetCommand(_ name: String, _ summary: String) -> Command {
    Command(name, summary: summary, operands: .files) {
      FlagSet(command: "keelson fleet \(name)", operands: "FILE")
    } runAsync: { values, loop in
      guard values.operands.count == 1 else {
        throw InvalidFlagError(
          "expected one inventory file; see 'keelson help fleet' for an example")
      }
      let steps = try readInventory(values.operands[0]).steps(isDryRun: name == "plan")
      return try await runOnRemoteHosts(steps, loop: loop).workloads.fleet.failed.isEmpty ? 0 : 1
    }
  }

  /// Reads the inventory at `path`, and the files that it lists. Relative paths start at the
  /// inventory's directory.
  private static func readInventory(_ path: String) throws -> FleetReconciler {
    func read(_ file: String) throws -> Bytes {
      try InvalidFlagError.withContext("cannot read \(file)") { try Files.read(file) }
    }
    let base = Files.directory(of: try absolutePath(path))
    func resolvePath(_ file: String) -> String {
      if file.hasPrefix("~/") { return (Machine.environmentValue("HOME") ?? "") + file.dropFirst() }
      return file.hasPrefix(bytes: "/") ? file : base + "/" + file
    }
    let inventory: FleetInventory
    do {
      inventory = try FleetInventory(try read(path))
      try ClusterOptions(try FlagSet.ofInit.parse(inventory.clusterFlags)).lists
        .validate(against: nil)
    } catch let fieldError as JSONFieldError {
      throw InvalidFlagError("\(path): \(fieldError.description)")
    } catch let error as FlagError {
      throw InvalidFlagError("\(path): cluster: \(error)")
    }
    let settings = inventory.ssh
    let ssh = try sshCommandLine(
      config: settings.config.map(resolvePath), key: settings.key.map(resolvePath),
      user: settings.user, port: settings.port.map(String.init))
    return FleetReconciler(
      inventory, ssh: ssh,
      program: try read(try inventory.program.map(resolvePath) ?? Machine.executablePath()),
      unit: Bytes(embeddedFiles["keelson.service"] ?? ""),
      files: try inventory.files.mapValues { try read(resolvePath($0)) }
    ) { Hex.encode(Digest.hash($0, .sha256)) }
  }
}

func sshCommandLine(config: String?, key: String?, user: String?, port: String?) throws -> [String]
{
  let searchPath = Machine.environmentValue("PATH") ?? "/usr/bin"
  guard let ssh = Process.findExecutable("ssh", path: searchPath) else {
    throw CommandError(
      "required program not found: ssh", advice: "run 'apt-get install -y openssh-client'")
  }
  let options = [("-F", config), ("-i", key), ("-l", user), ("-p", port)]
  return [ssh, "-T"] + options.flatMap { flag, value in value.map { [flag, $0] } ?? [] }
    + ["BatchMode=yes", "ConnectTimeout=10", "ServerAliveInterval=15"].flatMap { ["-o", $0] }
}

/// Runs a step that needs no cluster on this host.
@discardableResult
func runOnRemoteHosts(_ step: HostStep, loop: EventLoop) async throws -> HostState {
  try await ClusterDirectory(resolvedPath: RemoteHost.directory).run(step, loop: loop)
}
