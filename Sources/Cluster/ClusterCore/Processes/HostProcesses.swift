import Base
public import JSON
import Objects

/// The steps that write the process table, and start, restart or replace the processes in it.
public struct HostProcesses: Sendable {
  public let plan: ClusterPlan

  /// The grace period for replacing a process. It is longer than the time that an API server allows
  /// for requests in flight.
  private static let grace = Duration.seconds(15)
  /// The timeout of a socket handover. It is long because an API server reads all objects before it
  /// takes over.
  private static let handoverTimeout = Duration.seconds(120)
  static let addOnGrace = Duration.seconds(10)

  public init(_ plan: ClusterPlan) {
    self.plan = plan
  }

  // MARK: - The table

  /// Writes the files that are derived from the saved plan, which the host agent may have changed.
  /// `program` is the executable that the processes run; nil means this executable.
  public static func writeFiles(
    program: String? = nil,
    adjusting adjust: @escaping @Sendable (inout ProcessTable) -> Void = { _ in }
  ) -> HostStep {
    let write = HostStep.withPlan { plan, host in
      var table = host.table(of: plan, program: program)
      adjust(&table)
      let directory = host.directory
      // The initial roles of a new store. An existing store's roles are updated once it runs.
      let roles = HostStep.file(.read(directory.rolesFile)).then {
        .when(
          $0.contents == nil, .file(.write(directory.rolesFile, DefaultCertificateRoles.document)))
      }
      return [
        roles, .write(plan.clientFile(in: directory), to: directory.clientFile),
        HostProcesses(plan).write(table),
      ]
    }
    return .withFilesLocked(write)
  }

  /// Writes the process table and the static pod manifests. The caller must lock the files.
  public func write(_ table: ProcessTable) -> HostStep {
    .decide { host in
      let manifests = HostStep.forEach(table.rows.filter(\.isPod)) { row in
        let manifest = ProcessTable.staticPodManifest(of: row, in: host.directory)
        return .file(.write(manifestPath(of: row, in: host.directory), Bytes(manifest.yaml)))
      }
      return [.file(.replace(host.directory.processesFile, table.encoded)), manifests]
    }
  }

  public func manifestPath(of row: ProcessTable.Row, in directory: ClusterDirectory) -> String {
    "\(directory.nodePath(plan.nodes[0]))/manifests/\(row.name).yaml"
  }

  /// Decides from a saved process table. With no path, it is the one that the supervisor uses.
  static func withSavedTable(
    at path: String? = nil,
    _ decide: @escaping @Sendable (ProcessTable, inout HostState) throws -> HostStep
  ) -> HostStep {
    .decide { host in
      let path = path ?? host.directory.processesFile
      return HostStep.file(.read(path)).then { host in
        guard let contents = host.contents else {
          throw CommandError("cannot read \(path): it does not exist")
        }
        let table = try CommandError.withContext("cannot read \(path)") {
          try ProcessTable(decoding: contents)
        }
        return try decide(table, &host)
      }
    }
  }

  /// Rewrites the files for the program that the host runs. Then, one at a time, it decides for the
  /// selected rows of the new table from their processes.
  private static func updateTable(
    thenFor isSelected: @escaping @Sendable (ProcessTable.Row) -> Bool,
    _ decide: @escaping @Sendable (ProcessTable.Row, HostProcess?) -> HostStep
  ) -> HostStep {
    withSavedTable { saved, _ in
      writeFiles(program: saved.program).then { host in
        let table = host.table(of: try host.files.requirePlan(), program: saved.program)
        return .forEach(table.rows.filter(isSelected)) { row in
          inspect([row]).then { decide(row, $0.processes[row.name]) }
        }
      }
    }
  }

  // MARK: - Add-ons

  /// Updates the add-ons' rows of the process table, and leaves the others unchanged.
  public static var updateAddOnRows: HostStep {
    let update = HostStep.withPlan { plan, _ in
      withSavedTable { saved, host in
        let addOns = host.table(of: plan, program: saved.program).rows.filter(\.isAddOn)
        let rows = saved.rows.filter { !$0.isAddOn } + addOns
        return HostProcesses(plan).write(ProcessTable(rows: rows, program: saved.program))
      }
    }
    return .withFilesLocked(update)
  }

  /// Stops the add-ons whose arguments have changed. The supervisor restarts them.
  public var restartOutdatedAddOns: HostStep {
    .decide { host in
      let rows = host.table(of: plan).rows.filter(\.isAddOn)
      guard !rows.isEmpty else { return [] }
      return Self.inspect(rows).then { host in
        let outdated = rows.filter { row in
          host.processes[row.name].map { $0.arguments[...] != row.command.dropFirst() } == true
        }
        return Self.restart(outdated.map(\.name), grace: Self.addOnGrace)
      }
    }
  }

  /// Removes the process of a deregistered add-on from the table, and stops it permanently.
  public static func stopAddOn(process name: String) -> HostStep {
    let stop = HostStep.process(.read([name])).then { host in
      let files = [host.directory.pidFile(of: name), host.directory.crashCountFile(of: name)]
      return [.process(.terminate(host.running([name]), grace: addOnGrace)), .file(.remove(files))]
    }
    return [updateAddOnRows, stop]
  }

  // MARK: - Starting

  /// Starts the supervisor unless it is running.
  public func startSupervisor(lastSync: CompletedCertificateSync? = nil) -> HostStep {
    let components = plan.components.map(\.name)
    return HostStep.process(.read(components)).then { host in
      guard !host.isSupervised else {
        // The user may have corrected the cause of a crash loop.
        return [
          .file(.replace(host.directory.backoffResetFile, Bytes())),
          .report("supervisor", "already running"),
        ]
      }
      // A controller manager that is already running may have outdated CAs, and only a sync under
      // a supervisor restarts it.
      let skipsSync = plan.membership == nil && host.running(components).isEmpty
      let log = host.directory.logFile(of: ProcessTable.supervisorName)
      let observe: HostStep = [
        .process(.checkSupervisor), .process(.read([ProcessTable.supervisorName])),
      ]
      let timeout = CommandError(
        "timed out waiting for the cluster supervisor to start", advice: "see \(log)")
      let wait = observe.repeating(within: .seconds(10), orElse: .fail(timeout)) {
        $0.supervisor != nil
      }
      return [
        .process(.startSupervisor(arguments: skipsSync ? lastSync?.arguments ?? [] : [])),
        wait.then {
          .report(
            "supervisor",
            "pid \($0.supervisor?.pid ?? 0), \($0.table(of: plan).rows.count) processes")
        },
      ]
    }
  }

  // MARK: - Restarting

  /// Stops observed processes so that the supervisor restarts them at once, and counts no crash.
  static func restart(_ names: [String], grace: Duration = .seconds(5)) -> HostStep {
    .decide { host in
      let running = names.filter { host.processes[$0] != nil }
      return [
        .forEach(running, markRestart), .process(.terminate(host.running(running), grace: grace)),
      ]
    }
  }

  private static func markRestart(of name: String) -> HostStep {
    .decide { .file(.replace($0.directory.restartMarker(of: name), Bytes())) }
  }

  /// Restarts the host agent, whose watch would otherwise retry the old addresses forever.
  static var restartHostAgent: HostStep {
    let name = HostMembership.hostAgentName
    return HostStep.process(.read([name])).then { host in
      guard let agent = host.processes[name] else { return [] }
      // Another process waits for the exit, so that the agent cannot overwrite the server list
      // later.
      guard agent.isSame(as: host.system.process) else { return restart([name]) }
      return [markRestart(of: name), .process(.signal(agent, .terminate))]
    }
  }

  /// Rewrites the process table, and replaces the processes that have outdated server addresses.
  func updateServerLists(each replaced: @escaping @Sendable (String) -> HostStep) -> HostStep {
    // A static pod restarts when its manifest changes.
    let update = Self.updateTable(thenFor: { !$0.isPod }) { row, running in
      guard let running, !running.hasSameServers(of: row) else { return [] }
      return replace(running, by: row) { _ in replaced(row.name) }
    }
    return .withReplacementLock(update)
  }

  /// Rewrites the process table, and replaces the components whose flags have changed, one at a
  /// time. `rereading` names a file whose readers are replaced too.
  func applyChangedFlags(rereading file: String?) -> HostStep {
    Self.updateTable(thenFor: { $0.name != HostMembership.hostAgentName && !$0.isAddOn }) {
      row, running in
      // Wait for an unchanged component too. After an interrupted update, it may already have the
      // new settings and be failing.
      guard let running, !running.hasSameFlags(of: row) || file.map(row.arguments.contains) == true
      else { return HostReadiness(plan).awaitProcess(row.name) }
      return replace(running, by: row) { _ in [] }
    }
  }

  static func inspect(_ rows: [ProcessTable.Row]) -> HostStep {
    .process(.inspect(ProcessTable(rows: rows)))
  }

  /// Replaces a process and waits until the new one is ready. `done` gets a description of the
  /// method.
  public func replace(
    _ old: HostProcess, by row: ProcessTable.Row, done: @escaping @Sendable (String) -> HostStep
  ) -> HostStep {
    let ready = HostReadiness(plan).awaitProcess(row.name)
    @Sendable func awaitExit(within timeout: Duration, orElse: HostStep) -> HostStep {
      HostStep.process(.find(old))
        .repeating(within: timeout, every: .milliseconds(20), orElse: orElse) { !$0.isAlive }
    }
    let restart: HostStep = [
      Self.markRestart(of: row.name), .process(.signal(old, .terminate)),
      awaitExit(within: Self.grace, orElse: .process(.signal(old, .kill))), ready,
    ]
    guard plan.isAPIServer(row) || row.command[1] == "dns" else {
      return [restart, done("restarted")]
    }
    let failure = HostReadiness(plan).failWithLog(
      "cannot replace \(row.name): the new process did not take over in time; "
        + "the old process is still serving requests", of: row.name)
    return HostStep.process(.checkHandover(old)).then { host in
      let predecessor = host.directory.predecessorPIDFile(of: row.name)
      // The rename makes the supervisor start a successor, which then terminates the old process.
      return [
        .file(.rename(host.directory.pidFile(of: row.name), to: predecessor)),
        awaitExit(within: Self.handoverTimeout, orElse: failure), .file(.remove([predecessor])),
        ready, done("replaced without closing its sockets"),
      ]
    } orElse: {
      let reason = "the listening sockets cannot be passed to the new process: \($0)"
      return [restart, done("restarted, because " + reason)]
    }
  }
}

extension ClusterDirectory {
  /// The file that counts the recent crashes of a process.
  public func crashCountFile(of process: String) -> String { "\(run)/\(process).crashes" }
}

extension HostState {
  /// Returns those of the named processes that were running when they were last read.
  public func running(_ names: [String]) -> [HostProcess] { names.compactMap { processes[$0] } }
}

extension ClusterPlan {
  /// Whether the process is an API server that can be replaced without closing its sockets.
  func isAPIServer(_ row: ProcessTable.Row) -> Bool {
    !row.isPod && apiServers.contains { $0.name == row.name }
  }

  /// Returns the contents of `client.json`, which other commands on this host read to connect to
  /// the store.
  public func clientFile(in directory: ClusterDirectory) -> JSONValue {
    let connection = StoreConnection(self, in: directory)
    var roles = JSONObject()
    for role in ClusterComponent.Role.allCases {
      guard let leaf = LeafCertificateSpec.sidecarSpec(role, in: self) else { continue }
      roles[role.rawValue] = [
        "cert": .string(directory.certificateFile(leaf.name)),
        "key": .string(directory.privateKeyFile(leaf.name)),
      ]
    }
    return [
      "endpoints": .strings(connection.endpoints), "cacert": .string(connection.trustedCAs),
      "cert": .string(connection.certificate), "key": .string(connection.key),
      "roles": .object(roles),
    ]
  }
}
