import Base
import ControllerRuntimeCore
import JSON
import KubeClientCore
import Objects

/// A snapshot of the objects in the add-on's namespace, in Marathon's terms.
struct MarathonSnapshot {
  /// The image that fetches artifacts, and runs apps that specify no image.
  let defaultImage: String
  private(set) var cache = ControllerCache()
  private(set) var history = DeploymentHistory()
  private(set) var workloads: [PathID: AppWorkload] = [:]
  private(set) var tasks: [PathID: [AppTask]] = [:]
  /// The error message if a stored deployment cannot be decoded. While it is set, nothing is
  /// changed, because the app tree would be incorrect.
  private(set) var corruption: String?
  /// The decoded deployments, by name and resource version.
  private var parsed: [String: Deployment] = [:]

  init(defaultImage: String) { self.defaultImage = defaultImage }

  var tree: AppTree { history.tree }

  var allTasks: [AppTask] { tasks.sorted { $0.key < $1.key }.flatMap(\.value) }

  mutating func updateFromCache(_ cache: ControllerCache) {
    self.cache = cache
    tasks = Dictionary(grouping: cache.objects(of: .taskPods).compactMap(AppTask.init), by: \.app)
    var found: [String: Deployment] = [:]
    corruption = nil
    for object in cache.objects(of: .history) {
      let key = "\(object.name) \(AnyKind.Object(value: object).metadata.resourceVersion)"
      do {
        found[key] = if let known = parsed[key] { known } else { try Deployment(object: object) }
      } catch {
        corruption =
          "cannot read MarathonDeployment \(object.name); fix or delete it with kubectl: "
          + (error.body["message"]?.string ?? "")
        return
      }
    }
    guard found.keys != parsed.keys else { return }
    parsed = found
    history = DeploymentHistory(Array(found.values))
    workloads = tree.apps.mapValues { app in
      if let known = workloads[app.id], known.app == app { return known }
      return AppWorkload(app, defaultImage: defaultImage)
    }
  }

  func storedObject(_ object: AppWorkload.DesiredObject) -> JSONValue? {
    cache.object(of: object.collection, named: object.name)
  }

  /// Returns the write that stores a deployment's progress, or none if it is unchanged.
  func statusWrites(_ deployment: Deployment) -> [APIWrite] {
    guard let stored = cache.object(of: .history, named: deployment.id),
      stored["status"] != deployment.status
    else { return [] }
    return [.replaceStatus(deployment.objectReference, deployment.status, observed: stored)]
  }
}

extension WatchedCollection {
  static let history = Self(
    "keelson.dev/v1", "MarathonDeployment", namespace: MarathonController.namespace)
  static let workloads = Self("apps/v1", "Deployment", namespace: MarathonController.namespace)
  static let services = Self("v1", "Service", namespace: MarathonController.namespace)
  static let claims = Self("v1", "PersistentVolumeClaim", namespace: MarathonController.namespace)
  static let taskPods = Self(
    "v1", "Pod", namespace: MarathonController.namespace, label: AppWorkload.MetadataKey.app)
}

extension JSONValue {
  var appID: PathID? { annotation(AppWorkload.MetadataKey.id).flatMap { PathID($0) } }
}
