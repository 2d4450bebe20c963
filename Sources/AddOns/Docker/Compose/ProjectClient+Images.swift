public import DockerCore
import JSON
import KubeClient
import KubeClientCore
import Linux

extension ProjectClient {
  /// Inspects the images in parallel, and returns the project's objects with the images' volumes.
  func mountImageVolumes(_ volumes: ImageSettingsResolver) async throws -> ProjectTranslation {
    let inspected = try await withThrowingTaskGroup(of: (String, InspectedImageSettings?).self) {
      group in
      for service in try volumes.servicesToInspect() {
        let pod = volumes.inspectionPod(for: service)
        group.addTask { (service.image ?? "", try await inspectImage(service, with: pod)) }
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

  /// Pulls the services' images on the project's node. The next `up` replaces outdated containers.
  public func pullImages(_ translation: ProjectTranslation, ignoresFailures: Bool = false)
    async throws
  {
    let inventory = try await inventory()
    let images = ImageSettingsResolver(translation, in: inventory, recreates: false)
    let services = translation.project.services
    let built = services.filter {
      $0.build.map { $0.inlineDockerfile != nil || Files.exists($0.dockerfilePath) } == true
    }
    let pulled = services.filter { service in
      service.image != nil && service.field["pull_policy"]?.json != "never"
        && !built.contains { $0.image == service.image }
    }
    try await forEachConcurrently(Array(Dictionary(grouping: pulled, by: \.image).values)) {
      users in
      do {
        let pod = images.inspectionPod(for: users[0], pulls: true)
        guard let report = try await inspectImage(users[0], with: pod) else {
          throw users[0].field.error("cannot pull the image")
        }
        for workload in inventory.workloads
        where users.contains(where: { $0.objectName == workload.objectReference.name }) {
          if let write = workload.markOutdatedWrite(pulled: report.id) {
            try await client.perform(write)
          }
        }
        self.report("\(users[0].image ?? "") pulled")
      } catch let finding as ComposeFinding where ignoresFailures {
        report("warning: \(finding)")
      }
    }
  }

  /// Returns the settings of the service's image. If the image cannot be inspected, prints a
  /// warning and returns nil.
  private func inspectImage(_ service: Service, with pod: JSONValue) async throws
    -> InspectedImageSettings?
  {
    func warnOfUnreadableVolumes(_ reason: String) {
      let message = "cannot read the image's VOLUME paths (\(reason)); list them under `volumes`"
      report("warning: \(service.field.warning(message))")
    }
    do {
      // An interrupted command may have left this pod.
      try await removeHelperPod(pod.objectReference)
      try await createHelperPod(pod, waitsForQuota: true)
    } catch let failure as APIFailure where failure.status == 403 {
      warnOfUnreadableVolumes("\(failure)")
      return nil
    }
    let latest = try await awaitAndRemoveHelperPod(pod)
    if let report = InspectedImageSettings(pod: latest) { return report }
    let container = Container(pod: latest)
    guard container.isFinished else {
      throw service.field.error("not started: \(container.statusText)")
    }
    warnOfUnreadableVolumes(
      "the Keelson version on node \(container.node) is too old to report them")
    return nil
  }
}
