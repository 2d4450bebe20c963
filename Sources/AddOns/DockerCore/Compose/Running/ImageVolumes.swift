import Base
public import JSON
import KubeClientCore

/// Gives each `VOLUME` of the services' images an anonymous volume, as Docker does.
///
/// Only a node can pull an image with the cluster's mirrors and credentials. So a short-lived pod
/// runs the image, and its node reports the paths in the pod's status.
public struct ImageVolumes: Sendable {
  public private(set) var translation: Translation
  public private(set) var warnings: [Finding] = []
  private let inventory: Inventory
  private let recreates: Bool

  public init(_ translation: Translation, in inventory: Inventory, recreates: Bool) {
    self.translation = translation
    self.inventory = inventory
    self.recreates = recreates
  }

  /// One service for each image that must be inspected. The image of a container that keeps running
  /// cannot have changed.
  public func servicesToInspect() throws(Finding) -> [Service] {
    var services: [Service] = []
    for service in translation.project.services where service.replicas > 0 {
      if let paths = recordedPaths(of: service), keepsRunning(try mounting(paths, in: service)) {
        continue
      }
      services.append(service)
    }
    return services.distinct(by: \.image)
  }

  /// Returns the pod that inspects the service's image. It has the service's settings, so that
  /// admission treats both alike, but none of its mounts, ports or resource requests.
  public func inspectionPod(for service: Service) -> JSONValue {
    let spec = translation.podTemplate(of: service).at("spec")
    let container = (spec.at("containers")[0] ?? [:]).merging([
      "command": ["true"], "args": .null, "ports": .null, "volumeMounts": .null,
      "readinessProbe": .null, "env": [["name": "KEELSON_REPORT_IMAGE_VOLUMES", "value": "1"]],
      "resources": ["requests": ["cpu": "0", "memory": "0"]],
    ])
    let changes: JSONValue = [
      "containers": [container], "volumes": .null, "restartPolicy": "Never",
      "terminationGracePeriodSeconds": 1,
    ]
    return translation.object(
      "v1", "Pod", named: "\(service.objectName)-inspect", labels: translation.projectLabels,
      ["spec": spec.merging(changes)])
  }

  /// Returns the paths in an inspection pod's status, or nil if its node has reported none yet.
  public static func reportedPaths(in pod: JSONValue) -> [String]? {
    let status = pod.at("status", "containerStatuses")[0] ?? [:]
    // A host process has no image.
    if status["imageID"] == "", !status.at("state", "terminated").isNull { return [] }
    let paths = status.at("volumeMounts").elements.compactMap { $0["mountPath"]?.string }
    guard !paths.isEmpty else { return nil }
    return Set(paths.map { FilePath.resolve($0, in: "/") }).sorted().filter { path in
      path.split(byte: "/").first.map { !["dev", "proc", "sys"].contains($0) } ?? false
    }
  }

  /// Adds the mounts to the services. `inspected` has the paths by image.
  public mutating func mount(_ inspected: [String: [String]]) throws(Finding) {
    for (index, service) in translation.project.services.enumerated() {
      let recorded = recordedPaths(of: service)
      guard let paths = inspected[service.image ?? ""] ?? recorded else { continue }
      let mounted = try mounting(paths, in: service)
      let added = mounted.mounts.dropLast(service.mounts.count).map(\.target).joined(
        separator: ", ")
      if !added.isEmpty, recorded == nil, !recreates, let pod = runningPod(of: service) {
        // An older release started this container, and replacing it would delete the data.
        let message =
          "the data in \(added) is only in the running container: save it with `kubectl cp -n "
          + "\(translation.namespace) \(pod):PATH DIR`, then give it a volume with `up --force-recreate`"
        guard keepsRunning(service) else { throw service.field.refusal(message) }
        warnings.append(service.field.warning(message))
        continue
      }
      for path in paths where !mounted.covers(path) {
        warnings.append(
          service.field.warning(
            "with several replicas, the image's volume \(path) is lost when a container restarts: "
              + "list it under `volumes`"))
      }
      translation.project.services[index] = mounted
    }
  }

  private func mounting(_ paths: [String], in service: Service) throws(Finding) -> Service {
    var mounted = service
    mounted.imageVolumes = paths
    for mount in try translation.project.inheritedMounts(of: service)
    where !mounted.covers(mount.target) {
      mounted.mounts.insert(mount, at: 0)
    }
    // Replicas would share one claim, and could corrupt each other's files.
    for path in paths where service.replicas <= 1 && !mounted.covers(path) {
      let volume = Volume.anonymous(at: path, of: service)
      mounted.mounts.insert(Mount(source: .volume(volume), target: path, copiesImage: true), at: 0)
    }
    return mounted
  }

  private func workload(of service: Service) -> JSONValue {
    inventory.workload(of: service).flatMap { inventory.objects[$0] } ?? [:]
  }

  private func recordedPaths(of service: Service) -> [String]? {
    guard let text = workload(of: service).annotation(Mark.imageVolumes) else { return nil }
    do {
      return try JSONValue(parsing: Bytes(text)).array?.compactMap(\.string)
    } catch {
      // Someone has edited the annotation, so the image is inspected again.
      return nil
    }
  }

  private func keepsRunning(_ service: Service) -> Bool {
    !recreates && runningPod(of: service) != nil
      && workload(of: service).label(Mark.version)
        == translation.workload(of: service).label(Mark.version)
  }

  private func runningPod(of service: Service) -> String? {
    inventory.objects.compactMap { address, found -> String? in
      guard address.kind == "Pod", found.label(Mark.service) == service.objectName,
        !found.isBeingDeleted, case .running = Container(pod: found).state
      else { return nil }
      return address.name
    }.min()
  }
}

extension Service {
  /// Returns true if a mount contains the path. A new volume there would hide that mount's data.
  fileprivate func covers(_ path: String) -> Bool {
    (mounts.map(\.target) + files.map(\.target)).contains {
      (path + "/").hasPrefix(bytes: FilePath.resolve($0, in: "/") + "/")
    }
  }
}
