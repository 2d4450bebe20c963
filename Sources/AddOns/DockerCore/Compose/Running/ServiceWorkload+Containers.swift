import Base
public import JSON
import KubeClientCore
import Objects

// A workload's containers as Docker would list them: one for each replica, even without a pod.
extension ServiceWorkload {
  /// The name of the service in the Compose file, also for a container of `compose run`.
  public var serviceName: String { object.annotation(ComposeMetadata.oneOff) ?? name }

  /// The random name from which the containers' IDs are derived. It is nil if the stored workload
  /// has none.
  public var identity: String? {
    object.at("spec", "template").annotation(DockerCompatibility.identityAnnotation)
  }

  public var hasHooks: Bool {
    object.at("spec", "template").annotation(ComposeMetadata.hooks) != nil
  }

  /// Whether the containers were created and never started.
  public var isOnlyCreated: Bool { isStopped && stopRecord["created"] == true }

  /// Whether the cluster deletes the workload when its container exits.
  public var isAutoRemoved: Bool { object.at("spec", "ttlSecondsAfterFinished") == 0 }

  var projectName: String {
    object.annotation(ComposeMetadata.projectName) ?? objectReference.namespace ?? ""
  }

  var creationTime: WallTime? { AnyKind.Object(value: object).metadata.creationTimestamp }

  /// Returns whether one of these object names is the workload's or its service's.
  public func belongs(to services: [String]) -> Bool {
    services.contains(objectReference.name)
      || services.contains(KubernetesNames.dnsLabel(serviceName))
  }

  /// The current container of each replica, by number. A Job keeps the pods of failed attempts, and
  /// a terminating pod can exist beside its replacement.
  public var currentContainers: [Container] {
    func rank(_ container: Container) -> (Int, Int, Int64) {
      (
        container.isFinished ? 0 : 1, container.isTerminating ? 0 : 1,
        container.startTime?.milliseconds ?? 0
      )
    }
    let count = replicas
    return Dictionary(grouping: containers + stoppedContainers, by: \.number)
      .filter { $0.key <= count }.sorted { $0.key < $1.key }
      .compactMap { $0.value.max { rank($0) < rank($1) } }
  }

  /// The containers of a stopped service that have no pod.
  public var stoppedContainers: [Container] {
    guard isStopped else { return [] }
    let (record, pods) = (stopRecord, Set(containers.map(\.pod)))
    let exited = identifying(
      (record["exits"]?.object?.members ?? []).map { exit in
        let run = record.at("runs", exit.name)
        let end: JSONValue = ["exitCode": exit.value, "startedAt": run.at("startedAt")]
        return makeContainer(
          pod: exit.name, index: run["index"]?.int64, statuses: [["state": ["terminated": end]]])
      })
    let numbers = Set((containers + exited).map(\.number))
    let unstarted = (0..<max(0, min(replicas, Int(UInt16.max)))).filter {
      !numbers.contains($0 + 1)
    }
    .map { makeContainer(pod: "", index: Int64($0), statuses: []) }
    return exited.filter { !pods.contains($0.pod) } + identifying(unstarted)
  }

  private func makeContainer(pod: String, index: Int64?, statuses: JSONValue) -> Container {
    var container = Container(
      pod: object.at("spec", "template").merging(generationsPatch(scalingTo: .max)).merging([
        "metadata": [
          "name": .string(pod),
          "labels": [DockerCompatibility.podIndexLabel: .optionalString(index)],
        ],
        "status": ["phase": "Succeeded", "containerStatuses": statuses],
      ]))
    container.hasPod = false
    return container
  }

  /// Returns the value of the annotation `ComposeMetadata.stopped`.
  func makeStopRecord(after containers: [Container]) -> JSONValue {
    var (exits, runs) = (JSONObject(), JSONObject())
    for container in containers {
      guard let code = container.exitCode else { continue }
      exits[container.pod] = .integer(code)
      runs[container.pod] = .omittingEmpty([
        "index": .integer(container.index),
        "startedAt": .optionalString(container.startTime?.rfc3339),
      ])
    }
    return ["replicas": .integer(replicas), "exits": .object(exits), "runs": .object(runs)]
  }

  /// Returns a workload's manifest with its containers created but not started.
  public static func unstarted(_ workload: JSONValue, replicas: Int) -> JSONValue {
    guard replicas > 0 else { return workload }
    let record: JSONValue = ["replicas": .integer(replicas), "created": true]
    return workload.merging([
      "metadata": ["annotations": [ComposeMetadata.stopped: .string(record.text())]],
      "spec": workload["kind"] == "Job" ? ["suspend": true] : ["replicas": 0],
    ])
  }

  /// Returns the containers with their names, numbers and IDs. Pods without an index are numbered
  /// by their position, except that all pods of a Job are attempts of the same container.
  func identifying(_ containers: [Container]) -> [Container] {
    let project = projectName
    let pattern =
      object.annotation(ComposeMetadata.containerName) ?? "\(project)-\(name)"
      + (isOneOff ? "" : "-#")
    let isSingle = isJob && replicas <= 1
    let ordered =
      containers.filter { !$0.isFinished && !$0.isTerminating }
      + containers.filter { $0.isFinished || $0.isTerminating }
    return ordered.enumerated().map { position, found in
      var container = found
      let index = found.index ?? (isSingle ? 0 : position)
      container.number = index + 1
      container.id = DockerCompatibility.containerID(
        identity: found.identity ?? "\(project)/\(name)/\(found.pod)", index: index,
        generation: found.generation)
      let name = pattern.replacing(bytes: "#", with: String(index + 1))
      container.name = name
      // A `container_name` is never shortened.
      let rest = name.removingPrefix(project + "-") ?? name.removingPrefix(project + "_")
      container.shortName = name == pattern ? name : rest ?? name
      return container
    }
  }

  /// Returns the labels that Docker Compose would give the container.
  func labels(of container: Container) -> [String: String] {
    var labels = object.jsonAnnotation(ComposeMetadata.containerLabels).object?.strings ?? [:]
    let own: [(String, String?)] = [
      ("project", projectName), ("service", serviceName), ("oneoff", isOneOff ? "True" : "False"),
      ("container-number", isOneOff ? nil : String(container.number)),
      ("config-hash", object.annotation(ComposeMetadata.configuration)),
      ("image", container.imageID.split(byte: "@").last.map(String.init)),
    ]
    for (key, value) in own { labels["com.docker.compose." + key] = value }
    return labels
  }
}
