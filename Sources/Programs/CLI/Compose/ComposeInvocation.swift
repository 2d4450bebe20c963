import Base
import Cluster
import ClusterCore
import CommandKit
import Docker
import DockerCore
import EventLoop
import JSON
import KubeClient
import KubeClientCore
import Linux

/// One invocation of a `keelson compose` subcommand, with access to its files, its cluster and the
/// terminal.
struct ComposeInvocation: Sendable {
  let values: FlagValues
  let loop: EventLoop

  /// The commands share most of their code, which reads flags that only some of them have.
  init(values: FlagValues, loop: EventLoop) {
    var shared = values
    shared.allowsUndeclaredFlags = true
    (self.values, self.loop) = (shared, loop)
  }

  var services: [String] { values.operands.map(KubernetesNames.dnsLabel) }

  func down() async throws {
    var loader = try makeLoader()
    var access = try await makeClientForWriting(to: loader.projectName())
    access.hooks = try loader.loadHooks()
    guard ["", "local", "all"].contains(values.text("rmi")) else {
      throw InvalidFlagError("--rmi: expected local or all")
    }
    guard services.isEmpty else { return try await access.removeServices(services) }
    let removesBuilds = values.boolean("volumes") || values.isGiven("rmi")
    try await access.removeProjectObjects(
      loader.loadDeclaredNames(), withVolumes: values.boolean("volumes"),
      withOrphans: values.boolean("remove-orphans") || loader.isEnabled("COMPOSE_REMOVE_ORPHANS"),
      withImages: removesBuilds)
    if removesBuilds { try await access.removeBuildCache() }
    if values.text("rmi") == "all" { try await access.removeSharedImageNames() }
    try await access.removeNamespace {
      try await access.client.describeRemainingObject(ofNamespace: access.name)
    }
  }

  func makeLoader() throws -> ProjectLoader {
    var loader = try ProjectLoader.forCurrentProcess()
    loader.files = values.repeatedValues("file")
    loader.environmentFiles = values.repeatedValues("env-file")
    loader.profiles = values.listValue("profile")
    loader.name = values.nonEmptyText("project-name")
    loader.projectDirectory = values.nonEmptyText("project-directory")
    return loader
  }

  func loadProject(
    from loader: inout ProjectLoader, selected: [String]? = nil, withDependencies: Bool = true,
    edit: (inout ComposeField, ProjectLoader) throws -> Void = { _, _ in }
  ) throws -> Project {
    do {
      var document = try loader.load()
      try edit(&document, loader)
      let selected = selected ?? values.operands
      var project = try Project(document, profiles: loader.profiles, requested: selected)
      if !withDependencies, !selected.isEmpty {
        project.services.removeAll { !selected.contains($0.name) }
      }
      return project
    } catch {
      // Print the warnings too, because an unset variable is often the cause of the error.
      try reportFindings(loader.warnings)
      throw error
    }
  }

  func makeAPIClient() throws -> APIClient {
    var client = try values.apiClient(loop: loop)
    if values.boolean("verbose") { client.requestLog = { printError("debug: \($0)") } }
    return client
  }

  func makeProjectClient(to name: String? = nil) async throws -> ProjectClient {
    var loader = try makeLoader()
    let name = try name ?? loader.projectName()
    var access = ProjectClient(
      try makeAPIClient(), name: KubernetesNames.dnsLabel(name)
    ) { printError($0) }
    access.buildLog = { try? StandardStream.error.write(Bytes($0 + "\n")) }
    access.confirmDestruction = { try values.confirmDestruction(of: $0, by: "this command") }
    access.runCommand = { [client = access.client] in
      try await RemoteCommand.result(of: $0, in: $1, by: client)
    }
    if values.isGiven("timeout") {
      guard let seconds = UInt32(exactly: values.integer("timeout")) else {
        throw InvalidFlagError("--timeout: expected a number of seconds")
      }
      access.graceSeconds = Int(seconds)
    }
    try await access.checkNamespaceOwner(is: name.lowercased())
    return access
  }

  /// Returns a client for the project. Throws if a Swarm stack uses the namespace, because its
  /// objects and volumes have the same labels as a project's.
  func makeClientForWriting(to name: String) async throws -> ProjectClient {
    let access = try await makeProjectClient(to: name)
    let address = APIObjectReference("v1", "Namespace", name: access.name)
    let namespace = try await access.client.get(address.path)
    guard namespace?["metadata"]?["labels"]?[SwarmMetadata.managed]?.string == nil else {
      throw CommandError(
        "the project's namespace \(access.name) is already used by `keelson stack` or "
          + "`keelson service`", advice: "choose another project name with -p NAME")
    }
    return access
  }

  /// Prints the warnings and errors found in the Compose files, and throws if there is an error.
  func reportFindings(_ findings: [ComposeFinding]) throws {
    for finding in findings where !finding.isError { printError("warning: \(finding)") }
    let errors = findings.filter(\.isError)
    for failure in errors.dropLast() { printError("Error: \(failure)") }
    if let last = errors.last { throw last }
  }
}
