import Base
import ClusterCore
import CommandKit
import Delivery
import DeliveryCore
import Docker
import DockerCore
import EventLoop
import ImageStoreCore
import KubeClientCore
import Linux

/// Polls the files of a project's `develop.watch` rules, and applies their changes to the services.
struct ComposeWatcher: Sendable {
  private let call: ComposeInvocation
  private let project: Project
  private var rules: [WatchRule]
  private var scans: [WatchPlan.Scan] = []

  private static let interval = Duration.milliseconds(500)

  /// Scans the files. Create the watcher before images are built, so that it misses no change.
  init(_ project: Project, for call: ComposeInvocation) throws {
    (self.call, self.project) = (call, project)
    var loader = try call.makeLoader()
    rules = try loader.watchRules(of: project)
    guard !rules.isEmpty else {
      throw CommandError(
        "none of the selected services is configured for watch",
        advice: "add `develop.watch` to a service (`keelson help compose`)")
    }
    if call.values.boolean("no-build"), rules.contains(where: \.rebuilds) {
      throw InvalidFlagError("--no-build cannot be combined with the watch action `rebuild`")
    }
    try call.reportFindings(rules.flatMap(\.warnings))
    for index in rules.indices {
      guard let build = rules[index].build else { continue }
      rules[index].buildIgnoreRules = try BuildContext.loadIgnoreRules(
        in: build.context, dockerfile: build.dockerfilePath)
    }
    scans = try rules.map { try Self.scan($0, warns: true) }
  }

  /// Runs until the task is canceled. Failures are reported, because the next change may fix them.
  func run(by access: ProjectClient) async {
    await apply(WatchPlan(rules, initial: scans), by: access)
    printLogLine("Watch enabled")
    var (previous, lastFailure) = (scans, "")
    while (try? await call.loop.sleep(for: Self.interval)) != nil {
      do {
        let current = try rules.map { try Self.scan($0, warns: false) }
        await apply(WatchPlan(rules, from: previous, to: current), by: access)
        (previous, lastFailure) = (current, "")
      } catch {
        if lastFailure != "\(error)" { printError("warning: \(error)") }
        lastFailure = "\(error)"
      }
    }
  }

  /// Throws if a directory is unreadable, so that its files do not count as deleted.
  private static func scan(_ rule: WatchRule, warns: Bool) throws -> WatchPlan.Scan {
    var (scan, pending) = (WatchPlan.Scan(), [""])
    while let name = pending.popLast() {
      let path = rule.localPath(of: name)
      do throws(Errno) {
        let status = try Files.status(path, followLinks: name.isEmpty)
        if status.kind == .directory {
          if rule.matches(name) { scan[Bytes(name)] = .directory }
          guard rule.searches(name) else { continue }
          pending += try Files.list(path).map { name.isEmpty ? $0 : "\(name)/\($0)" }
        } else if status.kind == .file || status.kind == .link, rule.matches(name) {
          scan[Bytes(name)] = .file(
            inode: status.inode, size: status.size, mode: status.mode,
            modifiedNanoseconds: status.modifiedNanoseconds)
        }
      } catch {
        guard error == .notFound else {
          throw CommandError("cannot watch \(path): \(error)", advice: "add it to `ignore`")
        }
        if warns { printError("warning: \(path) does not exist, or its name is not UTF-8") }
      }
    }
    return scan
  }

  private func apply(_ plan: WatchPlan, by access: ProjectClient) async {
    do { try await rebuild(plan.rebuilds) } catch { printError("warning: \(error)") }
    for (service, update) in plan.updates.sorted(by: { $0.key < $1.key }) where !Task.isCancelled {
      do { try await apply(update, to: service, by: access) } catch {
        printError("warning: cannot update service \(service): \(error)")
      }
    }
  }

  private func rebuild(_ services: [String]) async throws {
    guard !services.isEmpty else { return }
    let list = "service(s) [" + services.map { "\"\($0)\"" }.joined(separator: " ") + "]"
    printLogLine("Rebuilding \(list) after changes were detected...")
    let scales = project.services.filter {
      services.contains($0.name) && call.values.isGiven("scale")
    }
    .map { "--scale=\($0.name)=\($0.replicas)" }
    // Forwarding to `watch` drops the flags of `up` that apply only to the first start.
    try await call.forwarded(to: .composeWatch, adding: [])
      .upForWatching(["--build", "--no-deps", "--force-recreate"] + scales, services: services)
    printLogLine("\(list) successfully built")
  }

  private func apply(_ update: WatchPlan.Update, to service: String, by access: ProjectClient)
    async throws
  {
    if update.changeCount > 0 {
      printLogLine(
        "Syncing service \"\(service)\" after \(update.changeCount) changes were detected")
      try await sync(update, to: call.runningContainers(service, by: access), by: access)
    }
    if update.restarts {
      let before = try await access.workloads()
      let own = before.filter { $0.objectReference.name == KubernetesNames.dnsLabel(service) }
      guard own.contains(where: { $0.replicas > 0 }) else {
        throw CommandError("there is no container to restart")
      }
      try await access.restart(own)
      try await access.restartDependents(since: before, includingExited: true)
      printLogLine("service(s) [\"\(service)\"] restarted")
    }
    for arguments in update.commands {
      for container in try await call.runningContainers(service, by: access) {
        let command = try RemoteCommand(client: access.client, hasInput: false, hasTerminal: false)
        let code = try await command.run(arguments, in: access.path(of: container))
        guard code == 0 else { throw CommandError("`exec` exited with status \(code)") }
      }
    }
  }

  /// Changes the files as the containers' user. File names are passed only on standard input.
  private func sync(
    _ update: WatchPlan.Update, to containers: [Container], by access: ProjectClient
  )
    async throws
  {
    func send(_ archive: TemporaryArchive, to arguments: [String]) async throws {
      for container in containers {
        try await archive.sendArchive(to: arguments, in: container, by: access, asRoot: false)
      }
    }
    let removals = update.directoryRemovals(in: containers)
    let steps: [(paths: [String], command: [String])] = [
      (update.removedFiles, ["rm", "-f"]), (removals.trees, ["rm", "-rf"]),
      (removals.ifEmpty, ["sh", "-c", #"rmdir "$@" 2>/dev/null || :"#, "sh"]),
      // A directory entry in the archive would replace a symbolic link to a directory.
      (update.directories, ["mkdir", "-p"]),
    ]
    for (paths, command) in steps where !paths.isEmpty {
      let list = try TemporaryArchive()
      try list.append(Bytes(paths.map { $0 + "\0" }.joined()))
      try await send(list, to: ["xargs", "-0"] + command)
    }
    guard !update.copies.isEmpty else { return }
    let archive = try TemporaryArchive()
    for (source, target, followsLink) in update.copies {
      var entry = Bytes()
      do throws(Errno) {
        entry = try Self.tarEntry(of: source, as: TarPath(target), followsLink: followsLink)
      } catch {
        // The next scan finds a deleted file. No scan would find the other changes again.
        if error != .notFound { printError("warning: cannot copy \(source): \(error)") }
      }
      try archive.append(entry)
    }
    try archive.append(TarWriter.endOfArchive)
    try await send(archive, to: ["tar", "-xmpf", "-", "-C", "/"])
  }

  private static func tarEntry(of path: String, as name: TarPath, followsLink: Bool) throws(Errno)
    -> Bytes
  {
    let status = try Files.status(path, followLinks: followsLink)
    if status.kind == .link {
      return TarWriter.symbolicLinkHeader(name, to: try Files.linkTarget(path))
    }
    let content = try Files.read(path)
    let frame = TarWriter.fileHeaderAndPadding(
      name, sizeBytes: Int64(content.count), mode: status.mode & 0o777)
    return Bytes(joining: [frame.header, content, frame.padding])
  }
}
