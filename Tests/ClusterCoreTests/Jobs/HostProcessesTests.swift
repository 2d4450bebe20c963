import AddOnBundles
import Base
import Testing

@testable import ClusterCore

@Suite struct `Starting and replacing processes` {
  let host: JobTestHost
  let directory = JobTestHost.directory

  init() throws { host = try JobTestHost() }

  var processes: HostProcesses { HostProcesses(host.plan) }

  func replace(_ name: String, on other: JobTestHost? = nil) throws -> HostStep {
    let host = other ?? host
    return HostProcesses(host.plan).replace(
      try #require(host.processes[name]), by: try #require(try host.table()[name])
    ) { .report(name, $0) }
  }

  func name(running command: String) throws -> String {
    try #require(try host.table().rows.first { $0.command[1] == command }).name
  }

  func installMonitor() throws -> AddOnHostFiles {
    let files = AddOnHostFiles(
      addOn: try AddOn.named("monitoring"), plan: host.plan, directory: directory)
    host.files[files.installationFile] =
      AddOnInstallation(of: files.addOn, port: 9090, password: "secret").encoded
    try host.run(HostProcesses.updateAddOnRows)
    try host.start(files.processName)
    return files
  }

  /// Gives a running process another value of a flag than its row has.
  func changeValue(of flag: String, in name: String) throws {
    let index = try #require(host.processes[name]?.arguments.firstIndex(of: flag))
    host.processes[name]?.arguments[index + 1] = "outdated"
  }

  // MARK: - The table

  @Test func `existing certificate roles are kept, because they record the applied defaults`()
    throws
  {
    #expect(host.files[directory.rolesFile] == DefaultCertificateRoles.document)
    host.files[directory.rolesFile] = Bytes("earlier")
    try host.run(HostProcesses.writeFiles())
    #expect(host.files[directory.rolesFile] == Bytes("earlier"))
  }

  @Test func `the plan is read under the lock, which is released if a write fails`() throws {
    host.script = { effect, _ in
      guard case .file(.replace) = effect else { return false }
      throw CommandError("disk full")
    }
    #expect(try host.failure(of: HostProcesses.writeFiles()).message == "disk full")
    #expect(host.names.prefix(2) == ["file.lock", "file.readAll"])
    #expect(host.names.last == "file.unlock")
  }

  @Test(arguments: [nil, "", "{}", #"{"format":"keelson.processes/2","processes":[]}"#])
  func `a missing or damaged table is named in the error, and no process stops`(text: String?)
    throws
  {
    host.files[directory.processesFile] = text.map { Bytes($0) }
    let error = try host.failure(of: processes.updateServerLists { _ in [] })
    #expect(error.message.hasPrefix("cannot read /k/run/processes.json"))
    #expect(host.stopped.isEmpty)
  }

  @Test func `background updates keep the program of a rollback`() throws {
    try host.run(HostProcesses.writeFiles(program: directory.previousProgram))
    _ = try installMonitor()
    for step in [
      processes.updateServerLists { _ in [] }, processes.applyChangedFlags(rereading: nil),
    ] {
      try host.run(step)
      #expect(try host.table().program == directory.previousProgram)
      #expect(Set(try host.table().rows.map { $0.command[0] }) == [directory.previousProgram])
    }
  }

  // MARK: - Add-ons

  @Test func `enabling an add-on leaves the other rows as they are`() throws {
    try host.run(HostProcesses.writeFiles { $0.rows[0].arguments.append("--older-flag") })
    let before = try host.table().rows
    _ = try installMonitor()
    #expect(try host.table().rows.dropLast() == before[...])
    #expect(try host.table().rows.last?.name == "addon-monitoring")
  }

  @Test func `an add-on leaves the table before it stops, so that it is not restarted`() throws {
    let files = try installMonitor()
    host.files[directory.pidFile(of: files.processName)] = Bytes("1")
    try host.run(files.stopProcess)
    #expect(host.stopped == [files.processName] && host.processes[files.processName] == nil)
    #expect(host.files[directory.pidFile(of: files.processName)] == nil)
    #expect(host.effects.waitsWithFilesLocked == [])
    try host.run(files.stopProcess)
    #expect(host.stopped.isEmpty)
  }

  @Test func `an add-on is restarted only if its arguments have changed`() throws {
    let name = try installMonitor().processName
    host.installNewVersion()
    host.processes["n1"]?.arguments.append("--older-flag")
    try host.run(processes.restartOutdatedAddOns)
    #expect(host.stopped.isEmpty)
    host.processes[name]?.arguments.append("--older-flag")
    try host.run(processes.restartOutdatedAddOns)
    #expect(host.stopped == [name])
  }

  // MARK: - The supervisor

  @Test func `a running supervisor resets its backoff, and no second one starts`() throws {
    try host.run(processes.startSupervisor())
    #expect(host.files[directory.backoffResetFile] != nil)
    #expect(!host.names.contains("process.startSupervisor"))
  }

  @Test(arguments: [false, true])
  func `a new supervisor checks the certificates again if it adopts a component`(adopts: Bool)
    throws
  {
    host.processes = host.processes.filter { adopts && $0.key == "scheduler-1" }
    let sync = CompletedCertificateSync(time: JobTestHost.start.wall)
    try host.run(processes.startSupervisor(lastSync: sync))
    let arguments = host.effects.compactMap { effect -> [String]? in
      if case .process(.startSupervisor(let arguments)) = effect { arguments } else { nil }
    }
    #expect(arguments == [adopts ? [] : sync.arguments])
    #expect(host.output.hasPrefix("supervisor: pid 77, "))
  }

  @Test(arguments: [false, true])
  func `a supervisor that does not start fails the command, at once if it has exited`(exits: Bool)
    throws
  {
    host.processes = [:]
    host.script = { effect, _ in
      if exits, case .process(.checkSupervisor) = effect { throw CommandError("exited") }
      return effect.name == "process.startSupervisor"
    }
    let error = try host.failure(of: processes.startSupervisor())
    #expect(exits ? error.message == "exited" : error.advice == "see /k/logs/supervise.log")
    #expect(host.elapsed == .seconds(exits ? 0 : 10))
  }

  // MARK: - Restarts

  @Test func `a requested restart is marked first, and only for a process that runs`() throws {
    host.processes["n1"] = nil
    try host.run([.process(.read(["s1", "n1"])), HostProcesses.restart(["s1", "n1"])])
    #expect(host.names == ["process.read", "file.replace", "process.terminate"])
    #expect(host.files[directory.restartMarker(of: "s1")] != nil)
    #expect(host.files[directory.restartMarker(of: "n1")] == nil)
  }

  @Test(arguments: [false, true])
  func `the host agent does not wait for its own exit`(isCaller: Bool) throws {
    let caller = JobTestHost.system.process
    // A process with the same PID and another start time is another process.
    host.processes["keeper"] = HostProcess(
      pid: caller.pid, startTicks: caller.startTicks + (isCaller ? 0 : 1))
    try host.run(HostProcesses.restartHostAgent)
    #expect(
      host.names.suffix(2) == ["file.replace", "process.\(isCaller ? "signal" : "terminate")"])
    #expect(host.stopped == ["keeper"])
  }

  @Test(arguments: ["store", "scheduler", "proxy", "agent"])
  func `a process without sockets to keep is marked and then terminated`(command: String) throws {
    let name = try name(running: command)
    try host.run(try replace(name))
    #expect(host.names.prefix(2) == ["file.replace", "process.signal"])
    #expect(host.files[directory.restartMarker(of: name)] != nil)
    #expect(host.stopped == [name] && host.output == "\(name): restarted")
  }

  @Test func `a process that ignores SIGTERM is killed after the grace period`() throws {
    host.script = { effect, _ in
      if case .process(.signal(_, .terminate)) = effect { true } else { false }
    }
    try host.run(try replace("n1"))
    #expect(host.stopped == ["n1"] && host.elapsed == .seconds(15))
  }

  @Test(arguments: ["apiserver", "dns"])
  func `a server hands its sockets over, and gets no signal from the command`(command: String)
    throws
  {
    let name = try name(running: command)
    try host.run(try replace(name))
    #expect(host.stopped == [name] && !host.names.contains("process.signal"))
    #expect(host.files[directory.predecessorPIDFile(of: name)] == nil)
    #expect(host.names.suffix(2).first?.hasPrefix("peer.probe") == true)
  }

  @Test func `a server is restarted if its sockets cannot be passed, with the reason`() throws {
    host.script = { effect, _ in
      guard case .process(.checkHandover) = effect else { return false }
      throw CommandError("ptrace is not permitted")
    }
    try host.run(try replace("apiserver-1"))
    #expect(host.stopped == ["apiserver-1"] && !host.names.contains("file.rename"))
    #expect(host.output.contains("restarted, because") && host.output.contains("ptrace"))
  }

  @Test func `an API server in a static pod is restarted without a handover`() throws {
    let host = try JobTestHost { $0.hasStaticPods = true }
    try host.run(try replace("apiserver-1", on: host))
    #expect(host.output == "apiserver-1: restarted")
  }

  @Test func `the old server keeps serving if its successor does not take over`() throws {
    host.files[directory.logFile(of: "apiserver-1")] = Bytes("unknown flag\n")
    host.script = { effect, _ in effect.name == "file.rename" }
    let error = try host.failure(of: try replace("apiserver-1"))
    #expect(error.message.contains("still serving") && error.message.contains("| unknown flag"))
    #expect(host.stopped.isEmpty && host.elapsed == .seconds(120))
    // `keelson down` finds the old process through the renamed PID file.
    #expect(!host.effects.contains { if case .file(.remove) = $0 { true } else { false } })
  }

  // MARK: - Changed command lines

  @Test func `new server addresses replace only the processes that have the old ones`() throws {
    host.installNewVersion()
    try changeValue(of: "--endpoints", in: "n1")
    try changeValue(of: "--master", in: "scheduler-1")
    try changeValue(of: "--secure-port", in: "apiserver-1")
    let update = processes.updateServerLists { .report($0, "updated") }
    try host.run(update)
    #expect(host.output == "scheduler-1: updated\nn1: updated")
    #expect(host.effects.waitsWithFilesLocked == [])
    try host.run(update)
    #expect(host.stopped.isEmpty)
  }

  @Test func `a static pod is left to its node agent when the server addresses change`() throws {
    let host = try JobTestHost { $0.hasStaticPods = true }
    host.processes["scheduler-1"]?.arguments += ["--master", "outdated"]
    try host.run(HostProcesses(host.plan).updateServerLists { _ in [] })
    #expect(host.stopped.isEmpty)
  }

  @Test func `no process is replaced while another task has the lock for replacements`() throws {
    try changeValue(of: "--endpoints", in: "n1")
    host.script = { effect, _ in
      if case .file(.lock(.replacement)) = effect { true } else { false }
    }
    let error = try host.failure(of: processes.updateServerLists { _ in [] })
    #expect(error.advice.contains("again later") && host.elapsed == .seconds(300))
    #expect(host.stopped.isEmpty)
  }

  @Test func `changed flags replace their components, and a changed file its readers`() throws {
    host.files[directory.schedulerFile] = Bytes()
    try host.run(processes.applyChangedFlags(rereading: nil))
    #expect(host.stopped == ["scheduler-1"])
    try changeValue(of: "--endpoints", in: "n1")
    try host.run(processes.applyChangedFlags(rereading: nil))
    #expect(host.stopped.isEmpty)
    try host.run(processes.applyChangedFlags(rereading: directory.schedulerFile))
    #expect(host.stopped == ["scheduler-1"])
  }

  @Test func `a component that fails with new flags stops the update, also when repeated`() throws {
    try changeValue(of: "--secure-port", in: "apiserver-1")
    try changeValue(of: "--dir", in: "n1")
    host.script = { effect, _ in effect.name == "peer.probeAPIServer" }
    for expected in [["apiserver-1"], []] {
      let error = try host.failure(of: processes.applyChangedFlags(rereading: nil))
      #expect(error.message.hasPrefix("apiserver-1 is not") && host.stopped == expected)
    }
  }
}
