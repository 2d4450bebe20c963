import Base
import Cluster
import CommandKit
import Docker
import DockerCore
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Linux

/// Gives one verb of `keelson compose` its files, its cluster and the terminal.
struct ComposeRun: Sendable {
  let values: FlagValues
  let loop: EventLoop

  var services: [String] { values.operands.map(ObjectName.label) }

  func down() async throws {
    var loader = try loader()
    let access = try await writeAccess(to: loader.projectName())
    guard services.isEmpty else { return try await access.down(services) }
    try await access.down(
      loader.declarations(), withVolumes: values.boolean("volumes"),
      withOrphans: values.boolean("remove-orphans"))
    try await access.removeNamespace { try await access.client.occupant(ofNamespace: access.name) }
  }

  func list() async throws {
    let table = try await access().table(of: services)
    guard values.boolean("quiet") else {
      return say(TextTable.indented.text(table), terminator: "")
    }
    for row in table.dropFirst() { say(row[0]) }
  }

  func logs() async throws {
    let access = try await access()
    var logs = ProjectLogs(of: services, by: access) { say($0) }
    logs.tailLines = UInt32(values.text("tail")).map { Int($0) }
    guard logs.tailLines != nil || values.text("tail") == "all" else {
      throw BadFlag("--tail: expected a number of lines, or \"all\"")
    }
    logs.showsTimes = values.boolean("timestamps")
    if values.boolean("no-log-prefix") { logs.prefix = { _ in "" } }
    guard try await access.table(of: services).count > 1 else {
      throw CommandError(
        "no matching container in project \(access.name)",
        advice: "list the containers with `keelson compose ps`")
    }
    if values.boolean("follow") { try await logs.follow() } else { try await logs.show() }
  }

  func build() async throws {
    var loader = try loader()
    let project = try project(from: &loader, withDependencies: false)
    try report(loader.warnings + project.findings)
    guard project.services.contains(where: { $0.build != nil }) else {
      return say("Nothing to build: no service has a `build` section.")
    }
    let access = try await writeAccess(to: project.writtenName)
    try await access.makeNamespace(for: Translation(project))
    _ = try await access.build(project, .all) {
      try await values.enableBuilds(for: access.client, loop: loop)
    }
  }

  func config() throws {
    let format = values.text("format")
    guard ["yaml", "json"].contains(format) else {
      throw BadFlag("--format: expected yaml or json")
    }
    var loader = try loader()
    let project = try project(from: &loader)
    if values.boolean("services") {
      for service in project.services { say(service.name) }
    } else if !values.boolean("quiet") {
      say(format == "json" ? project.file.text() + "\n" : project.file.yaml, terminator: "")
    }
    try report(loader.warnings + project.findings + project.swarmOnlyFindings)
  }

  func loader() throws -> ProjectLoader {
    var loader = try ProjectLoader.ofThisProcess()
    loader.files = values.repeated("file")
    loader.environmentFiles = values.repeated("env-file")
    loader.profiles = values.list("profile")
    loader.name = values.givenText("project-name")
    loader.projectFolder = values.givenText("project-directory")
    return loader
  }

  func project(from loader: inout ProjectLoader, withDependencies: Bool = true) throws -> Project {
    do {
      let (document, wanted) = (try loader.load(), values.operands)
      var project = try Project(document, profiles: loader.profiles, wanted: wanted)
      if !withDependencies, !wanted.isEmpty {
        project.services.removeAll { !wanted.contains($0.name) }
      }
      return project
    } catch {
      // A variable that is not set is often the cause.
      try report(loader.warnings)
      throw error
    }
  }

  func access(to name: String? = nil) async throws -> ProjectClient {
    var loader = try loader()
    let name = try name ?? loader.projectName()
    let access = ProjectClient(
      try values.apiClient(loop: loop), name: ObjectName.label(name)
    ) { complain($0) }
    try await access.checkOwner(is: name.lowercased())
    return access
  }

  /// Refuses the name of a stack, whose objects and volumes have the same labels as a project's.
  func writeAccess(to name: String) async throws -> ProjectClient {
    let access = try await access(to: name)
    let address = ObjectAddress("v1", "Namespace", name: access.name)
    let namespace = try await access.client.get(address.path)
    guard namespace?["metadata"]?["labels"]?[SwarmMark.managed]?.string == nil else {
      throw CommandError(
        "the project's namespace \(access.name) is already used by `keelson stack` or "
          + "`keelson service`",
        advice: "choose another project name with -p NAME")
    }
    return access
  }

  /// Prints all findings, and fails if one is a refusal.
  func report(_ findings: [Finding]) throws {
    for finding in findings where !finding.isRefusal { complain("warning: \(finding)") }
    let refusals = findings.filter(\.isRefusal)
    for refusal in refusals.dropLast() { complain("Error: \(refusal)") }
    if let last = refusals.last { throw last }
  }
}
