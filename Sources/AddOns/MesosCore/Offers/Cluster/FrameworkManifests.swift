import JSON
import KubeClientCore

/// Builds the objects of one framework: its ConfigMap, and the pods of its offers and tasks.
struct FrameworkManifests {
  let framework: String
  let cluster: OffersClusterSnapshot
  let defaultImage: String

  func configMapWrite(of info: FrameworkInfo) -> APIWrite {
    .apply(
      WatchedCollection.records.objectReference(of: framework),
      ["metadata": metadata(), "data": info.configMapData], manager: "offers")
  }

  /// Returns the write that creates a pod that only reserves capacity. Its image does not exist, so
  /// no container ever starts; the command is for nodes that run pods as processes. It uses the
  /// host network so that it needs no IP address.
  func reservationPodWrite(for offer: Offer) -> APIWrite {
    let container: JSONValue = [
      "name": "reservation", "image": "keelson.invalid/reservation", "imagePullPolicy": "Never",
      "command": ["sleep", "3600"], "resources": ["requests": offer.resources.quantities],
    ]
    let spec: JSONValue = [
      "containers": [container], "hostNetwork": true, "terminationGracePeriodSeconds": 1,
      "activeDeadlineSeconds": .integer(OfferLimits.reservationSeconds),
      "priorityClassName": .string(OffersObjectNames.offerPriorityClass),
    ]
    return .create(
      WatchedCollection.pods.objectReference(of: offer.id, in: OffersObjectNames.ownNamespace),
      ["metadata": metadata(), "spec": pinnedPodSpec(spec, to: offer.node)])
  }

  func podCreationWrite(of task: MesosTask, running program: TaskSpec) -> APIWrite {
    let variables = ([(name: "MESOS_TASK_ID", value: task.id)] + program.environment).map {
      name, value -> JSONValue in ["name": .string(name), "value": escapingVariables(value)]
    }
    let limits = OfferResources(memoryBytes: task.resources.memoryBytes)
    let container: JSONValue = [
      "name": "task", "image": .string(program.image ?? defaultImage),
      "imagePullPolicy": program.alwaysPulls ? "Always" : "IfNotPresent",
      "command": .array(program.command.map(escapingVariables)),
      "args": .array(program.arguments.map(escapingVariables)), "env": .array(variables),
      "resources": ["requests": task.resources.quantities, "limits": limits.quantities],
    ]
    let spec: JSONValue = [
      "containers": [container], "priorityClassName": .string(OffersObjectNames.taskPriorityClass),
      "terminationGracePeriodSeconds": .integer(program.graceSeconds),
    ]
    return .create(
      WatchedCollection.pods.objectReference(of: task.podName, in: OffersObjectNames.taskNamespace),
      ["metadata": metadata(task: task.id), "spec": pinnedPodSpec(spec, to: task.node)])
  }

  /// The add-on's namespace owns every object, so that disabling the add-on removes them all.
  private func metadata(task: String? = nil) -> JSONValue {
    let owner: JSONValue = [
      "apiVersion": "v1", "kind": "Namespace", "name": .string(OffersObjectNames.ownNamespace),
      "uid": cluster.ownNamespaceUID,
    ]
    return [
      "labels": [OffersObjectNames.frameworkLabel: .string(framework)], "ownerReferences": [owner],
      "annotations": [OffersObjectNames.taskAnnotation: .optionalString(task)],
    ]
  }

  /// Pins a pod to a node. Unlike `nodeName`, an affinity ensures that only the scheduler allocates
  /// capacity.
  private func pinnedPodSpec(_ spec: JSONValue, to node: String) -> JSONValue {
    let name: JSONValue = ["key": "metadata.name", "operator": "In", "values": [.string(node)]]
    let required: JSONValue = ["nodeSelectorTerms": [["matchFields": [name]]]]
    let shared: JSONValue = [
      "affinity": ["nodeAffinity": ["requiredDuringSchedulingIgnoredDuringExecution": required]],
      "restartPolicy": "Never", "automountServiceAccountToken": false, "enableServiceLinks": false,
    ]
    return shared.merging(spec)
  }

  /// Escapes a string, because Kubernetes expands `$(NAME)` and `$$` in commands and variables, and
  /// Mesos does not.
  private func escapingVariables(_ text: String) -> JSONValue {
    .string(text.unicodeScalars.map { $0 == "$" ? "$$" : String($0) }.joined())
  }
}
