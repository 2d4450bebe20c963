import Base
import ClusterCore
import CommandKit
import Docker
import DockerCore
import EventLoop
import KubeClientCore
import Linux

/// `compose up` in the foreground.
extension ComposeInvocation {
  private static let interruptedCode: Int32 = 130

  /// The reason why the command stops following the logs.
  private enum AttachOutcome: Sendable {
    case ended, interrupted
    case aborted(by: Container, code: Int)
  }

  /// Returns nil if `up` does not stay in the foreground.
  func attachOptions(for project: Project) throws(InvalidFlagError) -> AttachOptions? {
    if values.boolean("menu") { throw InvalidFlagError("--menu: there is no interactive menu") }
    let given =
      ["abort-on-container-exit", "abort-on-container-failure", "attach-dependencies"]
      .filter(values.boolean) + ["exit-code-from", "attach"].filter(values.isGiven)
    if let flag = ["detach", "wait", "no-start"].first(where: values.boolean) {
      guard let other = given.first else { return nil }
      throw InvalidFlagError("--\(flag) cannot be combined with --\(other)")
    }
    for pair in [
      ["abort-on-container-exit", "abort-on-container-failure"], ["attach", "attach-dependencies"],
    ]
    where pair.allSatisfy(given.contains) {
      throw InvalidFlagError("--\(pair[0]) cannot be combined with --\(pair[1])")
    }
    let attached = try attachedServices(of: project)
    let all = project.services.map(\.objectName)
    var options = AttachOptions(
      for: project, attached: attached,
      monitored: !services.isEmpty ? services : attached.isEmpty ? all : attached)
    if values.boolean("abort-on-container-exit") { options.abortPolicy = .onExit }
    if values.boolean("abort-on-container-failure") { options.abortPolicy = .onFailure }
    if let name = values.nonEmptyText("exit-code-from") {
      options.useExitCode(of: try startedService(name, of: project, flag: "exit-code-from"))
    }
    return options
  }

  private func attachedServices(of project: Project) throws(InvalidFlagError) -> [String] {
    var selected: [Service] = []
    for name in values.repeatedValues("attach") {
      selected.append(try startedService(name, of: project, flag: "attach"))
    }
    if selected.isEmpty {
      let includesAll = services.isEmpty || values.boolean("attach-dependencies")
      selected = project.services.filter {
        $0.isAttached && (includesAll || services.contains($0.objectName))
      }
    }
    return selected.filter { !values.repeatedValues("no-attach").contains($0.name) }.map(
      \.objectName)
  }

  private func startedService(_ name: String, of project: Project, flag: String)
    throws(InvalidFlagError) -> Service
  {
    guard let service = project.service(named: name), service.replicas > 0 else {
      throw InvalidFlagError(
        "--\(flag) must name a service that this command starts, not \"\(name)\"")
    }
    return service
  }

  /// Starts the services, and follows the logs until the monitored containers have exited. An
  /// interrupt stops the named services, and an abort all that were `started`. Both then exit the
  /// program.
  func runInForeground(
    _ operation: ComposeUpOperation, of started: [String], _ options: AttachOptions,
    _ watcher: ComposeWatcher?, by access: ProjectClient
  ) async throws {
    let stoppedByInterrupt = services.isEmpty ? started : options.monitored
    let (outcomes, sender) = AsyncStream.makeStream(of: AttachOutcome.self)
    let starter = Task(executorPreference: loop) {
      try await start(operation, printing: options.attached, by: access)
    }
    _ = try SignalSource([.interrupt, .terminate], loop: loop) { _ in
      // A signal exits immediately if the containers are already being stopped.
      if starter.isCancelled { Machine.exit(Self.interruptedCode) }
      if case .terminated = sender.yield(.interrupted) { Machine.exit(Self.interruptedCode) }
      starter.cancel()
    }
    if case .failure(let error) = await starter.result {
      guard starter.isCancelled else { throw error }
      printError("stopping")
      try await access.stop(access.workloads(stoppedByInterrupt))
      Machine.exit(Self.interruptedCode)
    }
    let logs = try await starter.value
    let follower = Task(executorPreference: loop) {
      defer { sender.yield(.ended) }
      try await logs.follow(untilCanceled: watcher != nil) {
        options.monitored.contains($0.objectReference.name)
      } onExit: { event in
        guard let code = event.exitCode,
          options.aborts(onExitOf: event.container.service, code: code)
        else { return }
        sender.yield(.aborted(by: event.container, code: code))
      }
    }
    defer { follower.cancel() }
    let watching = Task(executorPreference: loop) { await watcher?.run(by: access) }
    let outcome = await outcomes.first { _ in true }
    sender.finish()
    watching.cancel()
    _ = await watching.value
    switch outcome ?? .ended {
    case .ended:
      try await follower.value
      guard let service = options.exitCodeService else { return }
      try await access.stop(access.workloads(started))
      Machine.exit(try await exitCode(of: service, by: access))
    case .interrupted:
      printError("stopping")
      try await access.stop(access.workloads(stoppedByInterrupt))
      if watcher == nil { try await follower.value }
      Machine.exit(Self.interruptedCode)
    case .aborted(let container, let code):
      printError("stopping, because \(container.shortName) has exited")
      try await access.stop(access.workloads(started))
      try await follower.value
      guard let service = options.exitCodeService, service != container.service else {
        Machine.exit(Int32(clamping: code))
      }
      Machine.exit(try await exitCode(of: service, by: access))
    }
  }

  /// Starts the services, and follows the log of each as soon as it has started. Until then, a
  /// service may still have the containers of an earlier run.
  private func start(
    _ operation: ComposeUpOperation, printing attached: [String], by access: ProjectClient
  ) async throws -> ContainerLogFollower {
    let containers = operation.plannedContainers.filter { attached.contains($0.service) }
    var logs = ContainerLogFollower(makeProjectLogs(for: containers, by: access)) {
      attached.contains($0.service)
    }
    logs.heading = "Attaching to " + containers.map(\.shortName).joined(separator: ", ")
    var started: [String] = []
    do {
      try await operation.startServices { names in
        started = names
        if let workloads = try? await access.workloads(names) { await logs.update(workloads) }
      }
    } catch {
      // The log of a dependency that has exited often explains the failure.
      if !started.isEmpty, !Task.isCancelled, let workloads = try? await access.workloads(started) {
        await logs.update(workloads)
      }
      throw error
    }
    return logs
  }

  private func exitCode(of service: String, by access: ProjectClient) async throws -> Int32 {
    let codes = try await access.workloads([service]).flatMap(\.currentContainers).compactMap(
      \.exitCode)
    guard let code = codes.max() else { throw CommandError("service \(service) has no exit code") }
    return Int32(clamping: code)
  }
}
