import Base
import Testing

@testable import ClusterCore

@Suite struct `The order of an upgrade's steps` {
  static let members = ["s1", "s2", "s3"]
  static let clients = ["apiserver-1", "scheduler-1"]
  /// Every combination of outdated processes on a host with three members.
  static let combinations = (0..<64).map { bits in
    (["supervise"] + members + clients).enumerated().filter { bits & (1 << $0.0) != 0 }.map(\.1)
  }

  func host(outdated names: [String]) throws -> JobTestHost {
    let host = try JobTestHost(members: 3) { $0.network.isOn = false }
    for name in names { host.processes[name]?.runsOtherProgram = true }
    host.files[JobTestHost.directory.previousTableFile] = try host.table().encoded
    host.files[JobTestHost.directory.successorFile] = Bytes()
    return host
  }

  /// Runs a step, and returns its checks and changes, and the names of the replaced processes.
  func events(of step: HostStep, on host: JobTestHost) throws -> [String] {
    try host.run(step)
    return host.effects.compactMap {
      switch $0 {
      case .process(.checkVersions): "versions"
      case .store(.readRecords): "member"
      case .data(.backUpBeforeUpgrade): "backup"
      case .process(.savePreviousVersion): "save"
      case .file(.replace(JobTestHost.directory.processesFile, _)): "table"
      case .store(.readRoles): "roles"
      case .message(.step(let name, _)) where name == "supervisor" || host.stopped.contains(name):
        name
      default: nil
      }
    }
  }

  /// All members are checked again directly before each one is replaced.
  func replacement(of name: String) -> [String] {
    (Self.members.contains(name) ? ["member", "member", "member"] : []) + [name]
  }

  @Test(arguments: [false, true])
  func `checks and copies come first, and the roles change between members and clients`(
    skipsBackup: Bool
  ) throws {
    for outdated in Self.combinations {
      let host = try host(outdated: outdated)
      let members = outdated.filter(Self.members.contains)
      let clients = outdated.filter(Self.clients.contains)
      var upgrade = HostUpgrade(host.plan)
      upgrade.skipsBackup = skipsBackup
      var expected = ["versions"] + (members.isEmpty ? [] : ["member", "member", "member"])
      #expect(try events(of: upgrade.check, on: host) == expected)
      if !outdated.isEmpty {
        if !skipsBackup { expected.append("backup") }
        if outdated != ["supervise"] { expected.append("save") }
        expected += outdated.contains("supervise") ? ["table", "supervisor"] : ["table"]
        expected += members.flatMap(replacement) + ["roles"] + clients
      }
      #expect(try events(of: upgrade.apply, on: host) == expected)
    }
  }

  @Test func `a rollback reverses the order, and leaves the supervisor running`() throws {
    for outdated in Self.combinations {
      let host = try host(outdated: outdated)
      let expected = outdated.filter { $0 != "supervise" }.reversed().flatMap(replacement)
      #expect(try events(of: HostUpgrade(host.plan).rollBack, on: host) == ["table"] + expected)
    }
  }

  @Test func `a stopped host is neither upgraded nor rolled back`() throws {
    let host = try host(outdated: Self.members)
    host.processes["supervise"] = nil
    let upgrade = HostUpgrade(host.plan)
    for step in [upgrade.check, upgrade.apply, upgrade.rollBack] {
      #expect(throws: LifecycleError.notRunning) { try host.run(step) }
    }
  }
}
