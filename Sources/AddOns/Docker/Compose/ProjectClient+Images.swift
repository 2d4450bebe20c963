public import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension ProjectClient {
  /// Inspects the images in parallel, and returns the project's objects with the images' volumes.
  func mountImageVolumes(_ volumes: ImageSettingsResolver) async throws -> ProjectTranslation {
    let inspected = try await withThrowingTaskGroup(of: (String, InspectedImageSettings?).self) {
      group in
      for service in try volumes.servicesToInspect() {
        let pod = volumes.inspectionPod(for: service)
        group.addTask {
          do {
            return (service.image ?? "", try await inspectImage(service, with: pod))
          } catch let failure as APIFailure where failure.status == 403 {
            // A quota may have no room for the pod beside the container that is to be replaced.
            if volumes.hasRecordedSettings(for: service) { return (service.image ?? "", nil) }
            throw service.field.error(
              "not started: cannot find out which paths of the image need volumes: \(failure)")
          }
        }
      }
      var reports: [String: InspectedImageSettings] = [:]
      while let (image, found) = try await group.next() { reports[image] = found }
      return reports
    }
    var mounted = volumes
    try mounted.addMounts(inspected)
    for warning in mounted.warnings { report("warning: \(warning)") }
    return mounted.translation
  }

  /// Pulls the services' images on the project's node. The next `up` replaces outdated containers,
  /// and uses a pulled image instead of an earlier build of that name.
  public func pullImages(
    _ translation: ProjectTranslation, policy: String? = nil, skipsBuildable: Bool,
    ignoresFailures: Bool = false
  ) async throws {
    let (inventory, project) = (try await inventory(), translation.project)
    let resolver = ImageSettingsResolver(translation, in: inventory, recreates: false)
    let plan = ImagePullPlan(
      project, policy: policy, skipsBuildable: skipsBuildable, canBuild: \.hasDockerfile)
    plan.skipped.forEach(report)
    try await withThrowingTaskGroup(of: String?.self) { group in
      for pull in plan.pulls {
        group.addTask {
          do {
            return try await execute(pull, with: resolver, in: inventory) ? pull.image : nil
          } catch let finding as ComposeFinding where ignoresFailures || !pull.builders.isEmpty {
            let builders = pull.builders.joined(separator: " ")
            let advice =
              builders.isEmpty ? "" : "; build it with `keelson compose build \(builders)`"
            report("warning: \(finding)\(advice)")
            return nil
          }
        }
      }
      // A failure does not cancel the other pulls, so that each reports its own result.
      var failures: [any Error] = []
      while let result = await group.nextResult() {
        if case .failure(let error) = result { failures.append(error) }
        guard case .success(let image?) = result else { continue }
        let before = try await builtImages()
        var images = before
        let patch = images.recordPull(of: image, in: project)
        guard !patch.isEmpty || images.configMap(in: name) != before.configMap(in: name) else {
          continue
        }
        try await store(images, sharedPatch: patch)
      }
      for failure in failures.dropLast() { report("Error: \(failure)") }
      if let last = failures.last { throw last }
    }
  }

  /// Pulls one image, and returns false if it was skipped.
  private func execute(
    _ pull: ImagePullPlan.Pull, with resolver: ImageSettingsResolver, in inventory: ProjectInventory
  ) async throws -> Bool {
    let service = pull.users[0]
    if pull.isOnlyIfMissing,
      (try? await inspectImage(
        service, with: resolver.inspectionPod(for: service, pullPolicy: "Never")))
        != nil
    {
      report("\(pull.image) skipped: it is already on the node")
      return false
    }
    report("pulling \(pull.image)")
    let pod = resolver.inspectionPod(for: service, pullPolicy: "Always")
    let settings: InspectedImageSettings
    do { settings = try await inspectImage(service, with: pod) } catch let failure as APIFailure {
      throw service.field.error("cannot pull the image: \(failure)")
    }
    for workload in inventory.workloads
    where pull.users.contains(where: { $0.objectName == workload.objectReference.name }) {
      if let write = workload.markOutdatedWrite(pulled: settings.id) {
        try await client.perform(write)
      }
    }
    report("\(pull.image) pulled")
    return true
  }

  /// Runs the pod that reports the settings of the service's image.
  private func inspectImage(_ service: Service, with pod: JSONValue) async throws
    -> InspectedImageSettings
  {
    // An interrupted command may have left this pod.
    try await removeHelperPod(pod.objectReference)
    try await createHelperPod(pod, waitsForQuota: true)
    let latest = try await awaitAndRemoveHelperPod(pod)
    guard let settings = InspectedImageSettings(pod: latest) else {
      throw service.field.error("not started: \(Container(pod: latest).statusText)")
    }
    return settings
  }
}
