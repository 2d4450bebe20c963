import Base
import Compose
import ComposeClient
import EventLoop
import JSON
import Linux

extension ComposeRun {
  private static let interruptedCode: Int32 = 130

  func up() async throws {
    var translation = try translation()
    if values.boolean("dry-run") {
      try report(translation.project.manifestFindings)
      return say(translation.objects.map(\.yaml).joined(separator: "---\n"), terminator: "")
    }
    var access = try await writeAccess(to: translation.project.name)
    access.timeout = try timeout()
    translation.node = try await access.node(named: values.givenText("node"))
    try report(await access.obstacles(to: translation))
    try await access.makeNamespace(for: translation)
    translation.project = try await access.build(translation.project, buildChoice) {
      try await values.enableBuilds(for: access.client, loop: loop)
    }
    var start = try await ProjectStart(translation, by: access)
    start.recreates = values.boolean("force-recreate")
    start.removesOrphans = values.boolean("remove-orphans")
    start.awaitsHealth = values.boolean("wait")
    try await start.run()
    let started = translation.project.services.map(\.objectName)
    if !values.boolean("detach"), !start.awaitsHealth { try await attach(to: started, by: access) }
    say(columns(try await access.table(of: started)), terminator: "")
  }

  private func translation() throws -> Translation {
    var loader = try loader()
    var project = try project(from: &loader, withDependencies: !values.boolean("no-deps"))
    for (name, text) in try values.assignments("scale") {
      guard let index = project.services.firstIndex(where: { $0.name == name }),
        let count = UInt16(text)
      else { throw BadFlag("--scale: expected a service and a number, not \(name)=\(text)") }
      project.services[index].replicas = Int(count)
    }
    try report(loader.warnings + project.findings + project.swarmOnlyFindings)
    guard !project.services.isEmpty else {
      throw project.document.refusal("no service is to start: add one, or give its --profile")
    }
    var translation = Translation(project)
    translation.files = try loader.contents(of: project)
    translation.volumeSize = values.text("volume-size")
    return translation
  }

  private var buildChoice: ProjectClient.BuildChoice {
    if values.boolean("no-build") { return .never }
    return values.boolean("build") ? .all : .missing
  }

  /// Docker takes a plain number of seconds here.
  private func timeout() throws(BadFlag) -> Duration {
    let text = values.text("wait-timeout")
    guard let limit = Duration(goText: text) ?? Duration(goText: text + "s"), limit > .zero else {
      throw BadFlag("--wait-timeout: expected seconds, or a duration such as 5m")
    }
    return limit
  }

  /// Follows the logs until all containers have ended. An interrupt removes the services.
  private func attach(to services: [String], by access: ProjectClient) async throws {
    let logs = ProjectLogs(of: services, by: access) { say($0) }
    let following = Task(executorPreference: loop) { try await logs.follow() }
    _ = try SignalSource([.interrupt, .terminate], loop: loop) { _ in
      // A second signal does not wait for the containers' end.
      if following.isCancelled { Machine.exit(Self.interruptedCode) }
      following.cancel()
    }
    try await following.value
    guard following.isCancelled else { return }
    complain("stopping")
    try await access.down(services)
    Machine.exit(Self.interruptedCode)
  }
}
