import Base
public import DockerCore
import JSON
import KubeClient
import KubeClientCore

/// One run of `compose up`. It keeps no state of its own, so a run that was cut short is repeated.
public struct ProjectStart: Sendable {
  public var recreates = false
  public var removesOrphans = false
  /// The run ends only when all services are healthy, and not as soon as they have started.
  public var awaitsHealth = false

  private let access: ProjectClient
  private var translation: Translation
  private let inventory: Inventory

  public init(_ translation: Translation, by access: ProjectClient) async throws {
    self.access = access
    self.translation = translation
    inventory = try await access.inventory()
  }

  private var project: Project { translation.project }

  public mutating func run() async throws {
    for service in project.services { try await check(service) }
    translation = try await access.mount(
      ImageVolumes(translation, in: inventory, recreates: recreates))
    let orphans = inventory.orphans(of: project)
    if !removesOrphans, let first = orphans.first {
      access.tell("warning: found orphan service \(first.name); remove it with --remove-orphans")
    }
    let stale = inventory.stale(for: translation, recreating: recreates)
    try await access.remove(stale + (removesOrphans ? orphans : []))
    for object in translation.supportingObjects { try await access.apply(object) }
    // Services may share a volume, so none starts before all volumes have their files.
    try await prepareVolumes()
    try await startInOrder()
    for service in project.services where awaitsHealth { try await reach(.healthy, of: service) }
  }

  /// Throws if a claim that the project would use belongs to a volume with another name.
  public func checkNames() throws(Finding) {
    if let conflict = inventory.nameConflicts(with: translation).first { throw conflict }
  }

  /// Makes the claims that are missing, and gives them their images' files.
  public func prepareVolumes() async throws {
    // A claim may have been enlarged since, and cannot shrink.
    for claim in translation.claims where !inventory.has(claim) { try await access.apply(claim) }
    for (claim, patch) in inventory.namePatches(for: translation) {
      try await access.client.patch(claim.path, merging: patch)
    }
    for service in project.services { try await seedVolumes(of: service) }
  }

  /// Asks the server before anything that runs is touched.
  private func check(_ service: Service) async throws(Finding) {
    // Its own name may be taken by the version that runs.
    let renamed: JSONValue = ["metadata": ["name": "compose-trial"]]
    let trial = JSONMergePatch.apply(renamed, to: translation.workload(of: service))
    do {
      try await access.client.create(trial, in: trial.address.collectionPath + "?dryRun=All")
    } catch {
      throw service.field.refusal(
        "\(error)".replacing(bytes: "compose-trial", with: service.objectName))
    }
  }

  /// Services that do not depend on each other start side by side.
  private func startInOrder() async throws {
    try await withThrowingTaskGroup(of: String.self) { group in
      var begun: Set<String> = []
      var started: Set<String> = []
      while true {
        for service in project.services(after: started) where begun.insert(service.name).inserted {
          group.addTask {
            try await start(service)
            return service.name
          }
        }
        guard let name = try await group.next() else { return }
        started.insert(name)
      }
    }
  }

  private func start(_ service: Service) async throws {
    for dependency in service.dependencies where dependency.condition != .started {
      guard let other = project.service(named: dependency.service) else { continue }
      do {
        try await reach(dependency.condition, of: other)
      } catch let finding as Finding where !dependency.isRequired {
        access.tell("warning: \(finding)")
      }
    }
    try await access.write(workload: translation.workload(of: service))
    try await reach(.started, of: service)
  }

  private func reach(_ condition: Dependency.Condition, of service: Service) async throws {
    let goal = Goal(condition, of: service, workload: translation.workload(of: service))
    let pods = access.path("pods", of: [service.objectName])
    var progress = goal.progress([])
    _ = try await access.client.wait(for: pods, within: goal.patience ?? access.timeout) {
      progress = goal.progress($0.map(Container.init))
      if case .waiting = progress { return false }
      return true
    }
    try Task.checkCancellation()
    switch progress {
    case .reached(let state): access.tell("\(service.name) \(state)")
    case .failed(let reason): throw service.field.refusal("not \(goal.word): \(reason)")
    case .waiting(let state):
      throw service.field.refusal(
        "timed out waiting for the service to be \(goal.word); last status: \(state)")
    }
  }

  private func seedVolumes(of service: Service) async throws {
    let mounts = inventory.unseededMounts(of: service)
    let pod = translation.seedPod(of: service, for: mounts)
    if mounts.isEmpty { return }
    access.tell("\(service.name) initializing volumes")
    try await access.apply(pod)
    var seeder = Container(pod: pod)
    _ = try await access.client.wait(for: pod.address.watchPath, within: access.timeout) { pods in
      seeder = Container(pod: pods.first ?? pod)
      return seeder.isStuck || seeder.isFinished
    }
    try await access.remove([pod.address])
    guard seeder.isFinished else {
      throw service.field.refusal(
        "cannot initialize the new volumes: the pod that copies files from the image did not finish"
          + "; its status is \"\(seeder.statusText)\"")
    }
    if seeder.state != .exited(code: 0) {
      let message =
        "failed to copy the image's files into the new volumes; the image needs `sh` and `cp`"
      access.tell("warning: \(service.field.warning(message))")
    }
    for volume in mounts.compactMap(\.volume) {
      let mark: JSONValue = ["metadata": ["annotations": [Mark.seeded: "true"]]]
      try await access.client.patch(inventory.claim(of: volume).path, merging: mark)
    }
  }
}
