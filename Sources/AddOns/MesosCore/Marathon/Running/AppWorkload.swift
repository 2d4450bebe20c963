import Base
import JSON
import KubeClientCore

/// The objects that run one version of an app: a Deployment, a Service and claims.
struct AppWorkload {
  let app: App
  private(set) var objects: [DesiredObject] = []

  /// The labels and annotations that identify the objects and their pods.
  enum MetadataKey {
    static let app = "marathon.keelson.dev/app"
    static let id = "marathon.keelson.dev/id"
    static let version = "marathon.keelson.dev/version"
    static let ports = "marathon.keelson.dev/ports"
    static let digest = "marathon.keelson.dev/digest"
  }

  struct DesiredObject {
    let collection: WatchedCollection
    let name: String
    let fields: JSONValue

    var objectReference: APIObjectReference { collection.objectReference(of: name) }
    var write: APIWrite { .apply(objectReference, fields, manager: "marathon") }

    /// Returns whether these fields were the last to be applied, and the object has not been scaled
    /// since.
    func isApplied(to stored: JSONValue) -> Bool {
      stored.annotation(MetadataKey.digest) == fields.annotation(MetadataKey.digest)
        && stored["spec"]?["replicas"] == fields["spec"]?["replicas"]
    }
  }

  /// `defaultImage` is used to fetch artifacts, and to run an app that specifies no image.
  init(_ app: App, defaultImage: String) {
    self.app = app
    for volume in distinctVolumes {
      guard let size = volume.claimMebibytes else { continue }
      let resources: JSONValue = ["requests": ["storage": .string("\(size)Mi")]]
      addObject(
        .claims, volume.claimName(of: app.id),
        ["accessModes": ["ReadWriteOnce"], "resources": resources])
    }
    if !task.ports.isEmpty {
      addObject(
        .services, app.id.objectName, ["selector": selector, "ports": .array(servicePorts)])
    }
    let spec: JSONValue = [
      "replicas": .integer(app.definition.instances), "selector": ["matchLabels": selector],
      "strategy": app.definition.strategy, "revisionHistoryLimit": 1,
      "template": podTemplate(defaultImage: defaultImage),
    ]
    addObject(.workloads, app.id.objectName, spec)
  }

  private var task: TaskTemplate { app.definition.task }
  private var selector: JSONValue { [MetadataKey.app: .string(app.id.objectName)] }

  private var distinctVolumes: [MarathonVolume] {
    var names: Set = ["sandbox"]
    return task.volumes.filter { names.insert($0.name).inserted }
  }

  private mutating func addObject(
    _ collection: WatchedCollection, _ name: String, _ spec: JSONValue
  ) {
    let spec = spec.canonical
    let annotations: JSONValue = [
      MetadataKey.id: .optionalString(app.id), MetadataKey.digest: .string(spec.text().digest),
    ]
    let fields: JSONValue = [
      "metadata": ["labels": selector, "annotations": annotations], "spec": spec,
    ]
    objects.append(DesiredObject(collection: collection, name: name, fields: fields))
  }

  private var servicePorts: [JSONValue] {
    task.ports.flatMap { port in
      port.protocols.map { name -> JSONValue in
        [
          "name": .string("\(name.lowercased())-\(port.service)"), "protocol": .string(name),
          "port": .integer(port.service), "targetPort": .integer(port.container),
        ]
      }
    }
  }

  // MARK: - Pod template

  private func podTemplate(defaultImage: String) -> JSONValue {
    // Placement constraints apply only among the tasks of one version. Otherwise UNIQUE would block
    // an upgrade.
    let labels = selector.replacing([
      MetadataKey.version: .optionalString(app.taskVersion.milliseconds)
    ])
    let ports = task.ports.map { "\($0.container)" }.joined(separator: ",")
    let sandbox: JSONValue = ["name": "sandbox", "emptyDir": [:]]
    let spec: JSONValue = [
      "containers": [container(image: task.image ?? defaultImage)],
      "initContainers": task.artifacts.isEmpty ? .null : [fetchContainer(image: defaultImage)],
      "volumes": .array([sandbox] + distinctVolumes.map { $0.podVolume(of: app.id) }),
      "automountServiceAccountToken": false, "enableServiceLinks": false,
    ]
    return [
      "metadata": [
        "labels": labels,
        "annotations": [
          MetadataKey.id: .optionalString(app.id), MetadataKey.ports: .string(ports),
        ],
      ],
      "spec": spec.replacing(task.podFields).replacing(task.placement.podFields(peers: labels)),
    ]
  }

  private func container(image: String) -> JSONValue {
    let ports = task.ports.flatMap { port in
      port.protocols.map { name -> JSONValue in
        [
          "containerPort": .integer(port.container), "hostPort": .integer(port.host),
          "protocol": .string(name),
        ]
      }
    }
    return task.containerFields.replacing(task.checks.probes).replacing([
      "name": "task", "image": .string(image), "ports": .array(ports), "env": .array(variables),
      "volumeMounts": .array([MarathonVolume.sandboxMount] + task.volumes.map(\.mount)),
      "terminationMessagePolicy": "FallbackToLogsOnError",
    ])
  }

  private var variables: [JSONValue] {
    let identity: [String: JSONValue] = [
      "HOST": ["valueFrom": ["fieldRef": ["fieldPath": "status.podIP"]]],
      "MARATHON_APP_ID": ["value": .optionalString(app.id)],
      "MARATHON_APP_VERSION": ["value": .marathonTimestamp(app.taskVersion)],
      "MESOS_CONTAINER_NAME": ["valueFrom": ["fieldRef": ["fieldPath": "metadata.name"]]],
      "MESOS_TASK_ID": ["value": .string(app.id.taskPrefix + "$(MESOS_CONTAINER_NAME)")],
    ]
    return identity.merging(task.variables) { $1 }.sorted { $0.key < $1.key }
      .map { $1.replacing(["name": .string($0)]) }
  }

  private func fetchContainer(image: String) -> JSONValue {
    let script = task.artifacts.flatMap(\.commands).joined(separator: "\n")
    return [
      "name": "fetch", "image": .string(image),
      "command": ["/bin/sh", "-ec", .string(script.unexpanded)],
      "workingDir": .string(MarathonVolume.sandbox), "volumeMounts": [MarathonVolume.sandboxMount],
      "resources": ["requests": task.containerFields["resources"]?["requests"] ?? .null],
      "terminationMessagePolicy": "FallbackToLogsOnError",
    ]
  }
}
