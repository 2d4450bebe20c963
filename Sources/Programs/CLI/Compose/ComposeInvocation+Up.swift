import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import JSON
import Linux
import Objects

extension ComposeInvocation {
  func up() async throws {
    var loader = try makeLoader()
    let project = try scaledProject(from: &loader)
    try await checkNetworksOfStaticAddresses(in: project)
    var translation = try translateToManifests(of: project, loader)
    let attachment = try attachOptions(for: translation.project)
    if values.boolean("dry-run") {
      try reportFindings(translation.project.manifestFindings)
      return printOutput(translation.objects.map(\.yaml).joined(separator: "---\n"), terminator: "")
    }
    let watcher = try watcherIfRequested(for: translation.project)
    let recreates = try selectRecreatedServices(in: &translation.project)
    var (access, start) = try await prepareClusterAndImages(
      translation, loader, printsHooks: attachment != nil, printsBuildLog: true)
    start.recreates = recreates
    start.awaitsHealth = values.boolean("wait")
    start.startsContainers = !values.boolean("no-start")
    if loader.isEnabled("COMPOSE_REMOVE_ORPHANS") { start.removesOrphans = true }
    let scaled = try values.parseAssignments("scale").map { $0.0 }
    if values.boolean("no-recreate") { try start.forbidRecreation(scaling: scaled) }
    if values.boolean("no-start") { try start.keepUnchangedServices(scaling: scaled) }
    let started = translation.project.services.map(\.objectName)
    if let attachment {
      try await start.prepare()
      try await runInForeground(start, of: started, attachment, watcher, by: access)
    } else {
      try await start.run()
    }
    printTable(of: try await containerRows(of: access.workloads(started), by: access))
  }

  /// Reports a missing external network before the static addresses on it are rejected.
  private func checkNetworksOfStaticAddresses(in project: Project) async throws {
    var translation = ProjectTranslation(project)
    guard translation.hasExternalStaticAddresses, !values.boolean("dry-run") else { return }
    let access = try await makeClientForWriting(to: project.writtenName)
    try reportFindings(await access.resolveExternalNetworks(of: &translation))
  }

  /// Marks the services that the flags do not recreate. Returns whether they recreate any.
  private func selectRecreatedServices(in project: inout Project) throws -> Bool {
    let flags = ["force-recreate", "always-recreate-deps"].filter(values.boolean)
    guard let flag = flags.first else { return false }
    if values.boolean("no-recreate") {
      throw InvalidFlagError("--\(flag) cannot be combined with --no-recreate")
    }
    for (index, service) in project.services.enumerated() {
      let isNamed = values.operands.isEmpty || values.operands.contains(service.name)
      project.services[index].isExemptFromForcedRecreation =
        !flags.contains(isNamed ? "force-recreate" : "always-recreate-deps")
    }
    return true
  }

  /// Checks the cluster, creates the namespace, and pulls or builds the images, for `up` and `run`.
  func prepareClusterAndImages(
    _ initial: ProjectTranslation, _ loader: ProjectLoader, printsHooks: Bool = false,
    printsBuildLog: Bool = false
  ) async throws -> (ProjectClient, ComposeUpOperation) {
    var translation = initial
    var access = try await makeClientForWriting(to: translation.project.writtenName)
    access.timeout = try waitTimeout()
    access.hooks = try ServiceHooks.all(in: translation.project.document)
    if printsHooks { access.hookLog = { printLogLine($0) } }
    if printsBuildLog { access.buildLog = printLogLine }
    translation.node = try await access.node(named: values.nonEmptyText("node"))
    try reportFindings(await access.preflightErrors(to: translation))
    try reportFindings(await access.resolveExternalNetworks(of: &translation))
    try await access.createNamespace(for: translation)
    try reportFindings(await access.labelNamespace(for: &translation))
    translation.project = try await prepareImages(of: translation, loader, by: access)
    try await removeReplacedVolumes(of: translation, by: access)
    var start = try await ComposeUpOperation(translation, by: access)
    start.removesOrphans = values.boolean("remove-orphans")
    start.ignoresOrphans = loader.isEnabled("COMPOSE_IGNORE_ORPHANS")
    start.resizesVolumes = values.isGiven("volume-size")
    return (access, start)
  }

  func applyCreationFlags(to document: inout ComposeField, _ loader: ProjectLoader) throws {
    if values.boolean("skip-docker-socket") { try reportFindings(document.removeDockerSocket()) }
    switch values.text("pull") {
    case "always", "missing", "policy": break
    case "never":
      document = try loader.overridingServices(document, with: ["pull_policy": "never"]) {
        $0["build"] == nil
      }
    default: throw InvalidFlagError("--pull: expected always, missing or never")
    }
  }

  private func scaledProject(from loader: inout ProjectLoader) throws -> Project {
    let counts = try values.parseAssignments("scale")
    var project = try loadProject(from: &loader, withDependencies: !values.boolean("no-deps")) {
      document, loader in
      try applyCreationFlags(to: &document, loader)
      for (name, text) in counts where UInt16(text) ?? 0 > 1 { document.shareVolumes(of: name) }
    }
    for (name, text) in counts {
      guard let index = project.services.firstIndex(where: { $0.name == name }),
        let count = UInt16(text)
      else {
        throw InvalidFlagError(
          "invalid --scale value \(name)=\(text): use SERVICE=COUNT, where SERVICE is a service "
            + "in the Compose file and COUNT is the number of replicas")
      }
      project.services[index].replicas = Int(count)
    }
    return project
  }

  func translateToManifests(of project: Project, _ loader: ProjectLoader) throws
    -> ProjectTranslation
  {
    try reportFindings(
      loader.warnings + project.findings + project.swarmOnlyFindings + project.containerFindings)
    guard !project.services.isEmpty || values.boolean("all-resources") else {
      throw project.document.error(
        "no services are enabled; add a service, or enable one with --profile")
    }
    var translation = ProjectTranslation(project)
    try describeContainers(in: &translation, loader)
    translation.files = try loader.secretAndConfigContents(of: project)
    try applyVolumeAndFileOptions(to: &translation)
    translation.hasUnlimitedVolumes = !values.isGiven("volume-size")
    if values.isGiven("volume-size") { translation.volumeSize = values.text("volume-size") }
    guard Quantity(json: .string(translation.volumeSize)) != nil else {
      throw InvalidFlagError("--volume-size: expected a size such as 20Gi")
    }
    return translation
  }

  private func describeContainers(in translation: inout ProjectTranslation, _ loader: ProjectLoader)
    throws
  {
    var loader = loader
    let (_, files, directory) = try loader.locateProject()
    translation.containerLabels = [
      "com.docker.compose.project.config_files": files.joined(separator: ","),
      "com.docker.compose.project.working_dir": directory,
      "com.docker.compose.version": ProductVersion.text,
    ]
    if values.boolean("compatibility") || loader.isEnabled("COMPOSE_COMPATIBILITY") {
      translation.nameSeparator = "_"
    }
  }

  /// Parses `--wait-timeout`, which may also be a plain number of seconds, as in Docker.
  func waitTimeout() throws(InvalidFlagError) -> Duration {
    let text = values.text("wait-timeout")
    guard let limit = Duration(goText: text) ?? Duration(goText: text + "s"), limit > .zero else {
      throw InvalidFlagError(
        "--wait-timeout: expected a positive number of seconds, or a duration such as 5m")
    }
    return limit
  }
}
