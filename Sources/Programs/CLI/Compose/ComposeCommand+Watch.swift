import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore

extension Command {
  static let composeWatch = composeSubcommand(
    "watch", "Start the services, and update them when local files change."
  ) { flags in
    flags.declare("no-up", .boolean, help: "do not build and start the services first")
    flags.declare("quiet", .boolean, help: "same as --quiet-build")
    flags.declareCreationOptions()
  } run: {
    try await $0.watchFiles()
  }
}

extension ComposeInvocation {
  fileprivate func watchFiles() async throws {
    var loader = try makeLoader()
    let project = try loadProject(
      from: &loader, withDependencies: !values.boolean("no-deps"), edit: applyCreationFlags)
    let watcher = try ComposeWatcher(project, for: self)
    if !values.boolean("no-up") {
      try await upForWatching(
        values.boolean("no-build") ? [] : ["--build"], services: values.operands)
    }
    var access = try await makeClientForWriting(to: project.writtenName)
    access.timeout = try waitTimeout()
    access.hooks = try ServiceHooks.all(in: project.document)
    await watcher.run(by: access)
  }

  /// Runs `up --detach` with the flags of this invocation of `watch`.
  func upForWatching(_ flags: [String], services: [String]) async throws {
    let quiet = values.boolean("quiet") ? ["--quiet-build"] : []
    try await forwarded(to: .composeUp, adding: flags + quiet + ["--detach", "--"] + services).up()
  }

  /// Returns the watcher of `up --watch`, or nil without that flag.
  func watcherIfRequested(for project: Project) throws -> ComposeWatcher? {
    guard values.boolean("watch") else { return nil }
    // These flags end the command at once, or at the first restart.
    let conflicts =
      ["detach", "wait", "no-start", "abort-on-container-exit", "abort-on-container-failure"]
      .filter(values.boolean) + ["exit-code-from"].filter(values.isGiven)
    if let flag = conflicts.first {
      throw InvalidFlagError("--\(flag) cannot be combined with --watch")
    }
    return try ComposeWatcher(project, for: self)
  }
}
