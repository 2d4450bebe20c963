import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import JSON
import KubeClientCore

extension ComposeInvocation {
  func buildImages() async throws {
    var loader = try makeLoader()
    // A build does not need the variables of the containers.
    loader.readsServiceEnvironmentFiles = false
    let project = try loadProject(
      from: &loader, withDependencies: values.boolean("with-dependencies")
    ) { document, _ in _ = try document.removeDockerSocket() }
    try reportFindings(loader.warnings + project.findings)
    guard project.services.contains(where: { $0.build != nil }) else {
      return printOutput("Nothing to build: no service has a `build` section.")
    }
    var access = try await makeClientForWriting(to: project.writtenName)
    let built = project.services.filter { $0.build != nil }
    try reportFindings(await access.platformFindings(of: built, on: access.node(named: nil)))
    try await access.createNamespace(for: ProjectTranslation(project))
    access.buildLog = printLogLine
    access = silenced(access, by: "quiet")
    var options = ProjectClient.BuildOptions()
    for argument in values.repeatedValues("build-arg") {
      let (name, value) = argument.splitOnce(at: "=")
      guard !name.isEmpty else {
        throw InvalidFlagError("--build-arg: expected NAME or NAME=VALUE")
      }
      options.arguments[name] = value ?? loader.environment[name]
    }
    options.ignoresCache = values.boolean("no-cache")
    options.pullsBaseImages = values.boolean("pull")
    _ = try await access.build(project, .all, options: options, loader: loader) {
      try await values.enableBuilds(for: access.client, loop: loop)
    }
    if values.boolean("push") { try await access.pushImages(of: project, ignoresFailures: false) }
  }

  func pullImages() async throws {
    let policy = values.nonEmptyText("policy")
    guard [nil, "always", "missing"].contains(policy) else {
      throw InvalidFlagError("--policy: expected always or missing")
    }
    var translation = ProjectTranslation(try loadProjectForImages())
    let access = try await makeClientForWriting(to: translation.project.writtenName)
    translation.node = try await access.node(named: values.nonEmptyText("node"))
    try reportFindings(
      await access.platformFindings(of: translation.project.services, on: translation.node))
    try await access.createNamespace(for: translation)
    try await silenced(access, by: "quiet").pullImages(
      translation, policy: policy, skipsBuildable: values.boolean("ignore-buildable"),
      ignoresFailures: values.boolean("ignore-pull-failures"))
  }

  func pushImages() async throws {
    let project = try loadProjectForImages()
    let access = try await makeClientForWriting(to: project.writtenName)
    try await access.createNamespace(for: ProjectTranslation(project))
    try await silenced(access, by: "quiet").pushImages(
      of: project, ignoresFailures: values.boolean("ignore-push-failures"))
  }

  private func loadProjectForImages() throws -> Project {
    var loader = try makeLoader()
    loader.readsServiceEnvironmentFiles = false
    let project = try loadProject(from: &loader, withDependencies: values.boolean("include-deps"))
    try reportFindings(loader.warnings)
    return project
  }

  /// Pulls and builds the images for new containers, and returns the project with their references.
  func prepareImages(
    of translation: ProjectTranslation, _ loader: ProjectLoader, by access: ProjectClient
  )
    async throws -> Project
  {
    guard !values.boolean("build") || !values.boolean("no-build") else {
      throw InvalidFlagError("--build cannot be combined with --no-build")
    }
    if values.text("pull") == "always" {
      try await silenced(access, by: "quiet-pull").pullImages(
        translation, policy: "always", skipsBuildable: true)
    }
    let policy: ImageBuildPlan.Policy =
      values.boolean("no-build") ? .never : values.boolean("build") ? .all : .missing
    return try await silenced(access, by: "quiet-build").build(
      translation.project, policy, loader: loader
    ) {
      try await values.enableBuilds(for: access.client, loop: loop)
    }
  }

  /// Returns the rows of `compose images`. A built image has its name from the Compose file, not
  /// that of its repository in the cluster's registry.
  func imageRows(of workloads: [ServiceWorkload], by access: ProjectClient) async throws
    -> [JSONValue]
  {
    var loader = try makeLoader()
    // The command also works without the project's files.
    let project = try? Project(loader.load(), profiles: ["*"])
    let images = try await access.builtImages()
    return workloads.flatMap { workload in
      (workload.containers + workload.stoppedContainers).map { container in
        let row = container.imageFields
        guard let project,
          let name = images.name(
            ofDigest: row.at("ID").string ?? "", service: workload.name, in: project),
          let (repository, tag) = name.split(atLast: ":")
        else { return row }
        return row.merging(["Repository": .optionalString(repository), "Tag": .optionalString(tag)])
      }
    }
  }

  private func silenced(_ access: ProjectClient, by flag: String) -> ProjectClient {
    let progress = values.nonEmptyText("progress") ?? environmentVariables()["COMPOSE_PROGRESS"]
    guard values.boolean(flag) || progress == "quiet" else { return access }
    var silent = access.silent
    silent.timeout = access.timeout
    return silent
  }
}
