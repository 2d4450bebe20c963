import DockerCore
import JSON
import KubeClient
import KubeClientCore

extension ProjectClient {
  /// Inspects the images in parallel, and returns the translation with their volumes mounted.
  func mount(_ volumes: ImageVolumes) async throws -> Translation {
    let inspected = try await withThrowingTaskGroup(of: (String, [String]?).self) { group in
      for service in try volumes.servicesToInspect() {
        let pod = volumes.inspectionPod(for: service)
        group.addTask { (service.image ?? "", try await inspect(service, with: pod)) }
      }
      var paths: [String: [String]] = [:]
      while let (image, found) = try await group.next() { paths[image] = found }
      return paths
    }
    var mounted = volumes
    try mounted.mount(inspected)
    for warning in mounted.warnings { tell("warning: \(warning)") }
    return mounted.translation
  }

  /// Returns the `VOLUME` paths of the service's image, or warns and returns nil.
  private func inspect(_ service: Service, with pod: JSONValue) async throws -> [String]? {
    func warn(_ reason: String) {
      let message = "cannot read the image's VOLUME paths (\(reason)); list them under `volumes`"
      tell("warning: \(service.field.warning(message))")
    }
    do {
      // An interrupted run may have left the pod.
      try await remove([pod.address])
      try await apply(pod)
    } catch let failure as APIFailure where failure.status == 403 {
      warn("\(failure)")
      return nil
    }
    var latest = pod
    _ = try await client.wait(for: pod.address.watchPath, within: timeout) { pods in
      latest = pods.first ?? pod
      let container = Container(pod: latest)
      return container.isStuck || container.isFinished
    }
    try await remove([pod.address])
    if let paths = ImageVolumes.reportedPaths(in: latest) { return paths }
    let container = Container(pod: latest)
    guard container.isFinished else {
      throw service.field.refusal("not started: \(container.statusText)")
    }
    warn("the Keelson version on node \(container.node) is too old to report them")
    return nil
  }
}
