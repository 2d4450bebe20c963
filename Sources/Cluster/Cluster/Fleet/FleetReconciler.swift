import JSON
import Base
import ClusterCore
import CommandKit
import Cryptography
import Linux

/// Reconciles the hosts of an inventory one at a time: it observes a host, applies one change, and
/// observes it again.
struct FleetReconciler {
  private let inventory: FleetInventory
  let hosts: [RemoteHost]
  private let program: Bytes
  private let files: [String: Bytes]
  private var plan: FleetPlan
  /// The host that creates the join tokens.
  private var bootstrapHost: RemoteHost?
  private let steps = StepPrinter()
  private(set) var changeCount = 0
  private(set) var failed: [String] = []

  /// Reads the inventory at `path`, and the files that it lists. Relative paths start at the
  /// inventory's directory.
  init(inventory path: String) throws {
    func read(_ file: String) throws -> Bytes {
      try InvalidFlagError.withContext("cannot read \(file)") { try Files.read(file) }
    }
    let base = Files.directory(of: try absolutePath(path))
    func resolvePath(_ file: String) -> String {
      if file.hasPrefix("~/") { return (Machine.environmentValue("HOME") ?? "") + file.dropFirst() }
      return file.hasPrefix(bytes: "/") ? file : base + "/" + file
    }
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
    let ssh = try RemoteHost.sshCommandLine(options: [
      ("-F", settings.config.map(resolvePath)), ("-i", settings.key.map(resolvePath)),
      ("-l", settings.user), ("-p", settings.port.map(String.init)),
    ])
    hosts = inventory.entries.map { RemoteHost(entry: $0, ssh: ssh) }
    program = try read(try inventory.program.map(resolvePath) ?? Machine.executablePath())
    files = try inventory.files.mapValues { try read(resolvePath($0)) }
    func sha256Hex(_ bytes: Bytes) -> String { Hex.encode(Digest.hash(bytes, .sha256)) }
    plan = FleetPlan(
      program: sha256Hex(program), files: files.mapValues(sha256Hex),
      unit: sha256Hex(RemoteHost.unit))
  }

  mutating func run(isDryRun: Bool) throws {
    var observations: [String: FleetPlan.HostState] = [:]
    for host in hosts {
      recordingFailure(on: host) { observations[host.name] = try $0.readHostState(host) }
    }
    let clusters = hosts.compactMap { observations[$0.name]?.report?.cluster }
    // Use the cluster that most hosts report, in case one was initialized separately by mistake.
    plan.cluster = clusters.max { first, second in
      clusters.count { $0 == first } < clusters.count { $0 == second }
    }
    guard plan.cluster != nil || failed.isEmpty else {
      throw CommandError(
        "refusing to create a cluster: some hosts could not be inspected and may already "
          + "belong to a cluster",
        advice: "fix the errors on \(failed.joined(separator: ", ")), then run the command again")
    }
    // Hosts that are already in the cluster come first, because the others need them to join.
    let joined = hosts.filter { observations[$0.name]?.hasCluster == true }
    if !isDryRun { startStoppedMembers(joined, observations) }
    for host in joined + hosts.filter({ observations[$0.name]?.hasCluster == false }) {
      guard let observation = observations[host.name] else { continue }
      let failedBefore = failed.count
      recordingFailure(on: host) { fleet in
        if isDryRun { try fleet.printChanges(host, observation) } else { try fleet.reconcile(host) }
      }
      if !isDryRun, host.entry.host.roles.isServer, failed.count > failedBefore {
        throw CommandError(
          "failed to apply the changes to \(host.name); skipping the remaining hosts "
            + "to protect the store and the control plane")
      }
    }
  }

  /// Starts stopped members together, because none becomes ready without a quorum.
  private mutating func startStoppedMembers(
    _ joined: [RemoteHost], _ observations: [String: FleetPlan.HostState]
  ) {
    let stopped = joined.filter { host in
      guard let report = observations[host.name]?.report, report.cluster == plan.cluster else {
        return false
      }
      return report.stopped.contains(ClusterPlan.Member(of: report.host).name)
    }
    for host in stopped.dropFirst() {
      // After a failure, `reconcile` retries this host and reports the error.
      guard (try? host.runShellCommand("keelson up --no-wait")) != nil else { continue }
      steps.printStep(host.name, "store member is also not running: run keelson up")
      changeCount += 1
    }
  }

  private mutating func recordingFailure(
    on host: RemoteHost, _ body: (inout FleetReconciler) throws -> Void
  ) {
    do {
      try body(&self)
    } catch {
      failed.append(host.name)
      printError("Error: \(host.name): \(error.messageWithoutAdvice)")
    }
  }

  private func readHostState(_ host: RemoteHost) throws -> FleetPlan.HostState {
    try host.readHostState(files: files.keys.sorted())
  }

  private mutating func printChanges(_ host: RemoteHost, _ observation: FleetPlan.HostState) throws
  {
    for change in plan.changes(for: host.entry.host, observed: observation) {
      if case .conflict(let reason) = change { throw CommandError(reason) }
      if change == .initialize { plan.cluster = "" }
      steps.printStep(host.name, change.description)
      changeCount += 1
    }
  }

  private mutating func reconcile(_ host: RemoteHost) throws {
    var done: Set<FleetPlan.Change> = []
    while true {
      let observation = try readHostState(host)
      plan.cluster = plan.cluster ?? observation.report?.cluster
      guard let change = plan.changes(for: host.entry.host, observed: observation).first else {
        break
      }
      guard done.insert(change).inserted else {
        throw CommandError(
          "the host still does not match the inventory file; "
            + "this step ran but did not fix the problem: \"\(change)\""
        )
      }
      try apply(change, on: host)
      if observation.service == nil, [.initialize, .join].contains(change) {
        printError("Warning: \(host.name) does not use systemd, so Keelson does not start at boot")
      }
      steps.printStep(host.name, change.description)
      changeCount += 1
    }
    if bootstrapHost == nil, host.entry.host.roles.contains(.controlPlane) { bootstrapHost = host }
  }

  private func apply(_ change: FleetPlan.Change, on host: RemoteHost) throws {
    let target = host.entry.host
    switch change {
    case .installProgram: try host.install(program: program)
    case .copy(let file, _):
      try host.write(files[file] ?? Bytes(), to: "\(RemoteHost.directory)/\(file)", mode: "600")
    case .initialize:
      try host.runShellCommand(
        "keelson init \(host.identityFlags) "
          + inventory.clusterFlags.map(\.shellWord).joined(separator: " ")
      )
    case .join:
      guard let bootstrapHost else {
        throw CommandError(
          "cannot join this host to the cluster: no healthy control plane host is available")
      }
      // Create a token that can replace the host, which may have lost its disk.
      let line = try bootstrapHost.runShellCommand(
        "keelson token create --ttl 2m --roles \(target.roles) --replace \(target.name)")
      try host.join(bootstrapHost.entry.host.address, tokenIn: line)
    case .start: try host.runShellCommand("keelson up")
    case .enableService: try host.enableService()
    case .upgrade: try host.runShellCommand("keelson upgrade apply")
    case .conflict(let reason): throw CommandError(reason)
    }
  }
}
