import Base
public import JSON
import KubeClientCore
import Objects

extension ProjectTranslation {
  public func podTemplate(of service: Service) -> JSONValue {
    let labels = labels(of: service).merging(networkLabels(of: service)) { $1 }
    var annotations = service.labels.merging(service.settings.annotations) { $1 }
    annotations.merge(service.namespaces.annotations(of: service.objectName)) { $1 }
    annotations.merge(service.addresses?.annotations ?? [:]) { $1 }
    annotations[ComposeMetadata.hooks] = service.hooks.digest
    // Docker recreates a container to rename it.
    if service.hasStableIdentity {
      annotations[ComposeMetadata.containerName] = service.containerName
    }
    let contents = service.files.compactMap { files[$0.object].map(Base64.encode) }
    if !contents.isEmpty {
      annotations[ComposeMetadata.files] = KubernetesNames.shortChecksum(
        contents.joined(separator: " "))
    }
    let storage = ServicePodVolumes(service)
    annotations.merge(storage.annotations) { $1 }
    let unset = (service.field["environment"]?.members ?? []).filter(\.isNull).map(\.name)
    if !unset.isEmpty, !service.omitsOptionalAnnotations {
      annotations[DockerCompatibility.unsetVariablesAnnotation] = unset.sorted().joined(
        separator: " ")
    }
    let spec: JSONValue = [
      "containers": [container(of: service, mounts: storage.mounts)],
      "volumes": .array(storage.volumes), "hostAliases": hostAliases(of: service),
      "nodeSelector": nodeSelector,
      // Variables such as DB_PORT=tcp://... would confuse programs that were written for Docker.
      "enableServiceLinks": false,
      // The service account token would be mounted in /run/secrets, among the service's own
      // secrets.
      "automountServiceAccountToken": false,
    ]
    return [
      "metadata": .omittingEmpty([
        "labels": .dictionary(labels), "annotations": .dictionary(annotations),
      ]), "spec": .omittingEmpty(spec, and: service.settings.pod.json),
    ]
  }

  var nodeSelector: JSONValue {
    .omittingEmpty(["kubernetes.io/hostname": .optionalString(node?.name)])
  }

  public func image(of service: Service) -> String {
    service.image ?? "\(project.name)-\(service.objectName)"
  }

  private func container(of service: Service, mounts: [JSONValue]) -> JSONValue {
    var (command, arguments) = (service.entrypoint ?? [], service.command ?? [])
    // In Docker, an empty entrypoint clears the image's entrypoint. An empty Kubernetes `command`
    // does not, so the arguments become the command.
    if service.entrypoint == [] || service.entrypoint == [""] {
      (command, arguments) = (arguments, [])
    }
    let fields: JSONValue = [
      "name": .string(service.objectName), "image": .string(image(of: service)),
      "command": .stringArray(command.map(Self.escapingVariables)),
      "args": .stringArray(arguments.map(Self.escapingVariables)), "env": environment(of: service),
      "ports": containerPorts(of: service), "volumeMounts": .array(mounts),
      "readinessProbe": service.healthCheck.map(readinessProbe) ?? .null,
    ]
    return .omittingEmpty(fields, and: service.settings.container.json)
  }

  /// Returns the label that holds the index of each of the service's pods, or nil if the pods are
  /// not indexed.
  func podIndexLabel(of service: Service) -> String? {
    if project.isJob(service) {
      return service.replicas > 1 ? DockerCompatibility.jobIndexLabel : nil
    }
    let hasIndexes = service.isIndexed || service.hasStableIdentity && service.replicas > 1
    return hasIndexes ? DockerCompatibility.podIndexLabel : nil
  }

  /// Returns the workload with the settings that `exec`, `run` and `stop` need. These settings do
  /// not affect the workload's version label, so that adding them to a stored workload does not
  /// replace its containers.
  public func workloadWithExecAndStopSettings(of service: Service, filesName: String) -> JSONValue {
    let workload = workload(of: service)
    let container = workload.at("spec", "template", "spec", "containers")[0] ?? [:]
    var variables = [DockerCompatibility.anyUserVariable: "1"]
    if service.awaitsAttach { variables[DockerCompatibility.awaitAttachVariable] = "1" }
    let changed = container.merging([
      "env": .array(container.at("env").elements + JSONValue.nameValueList(variables).elements),
      "stdinOnce": .trueOrNull(service.awaitsAttach),
    ])
    var template: JSONValue = ["spec": ["containers": [changed]]]
    if node != nil {
      let annotations: JSONValue = [DockerCompatibility.keepFilesAnnotation: .string(filesName)]
      template = template.merging(["metadata": ["annotations": annotations]])
    }
    return workload.merging([
      "metadata": [
        "annotations": [ComposeMetadata.configuration: .string(service.configurationDigest)]
      ],
      "spec": ["template": template],
    ]).merging(identityPatch(of: service, identity: filesName))
  }

  private func environment(of service: Service) -> JSONValue {
    var values = service.environment.mapValues(Self.escapingVariables)
    values[DockerCompatibility.hostPortsVariable] = service.hostPortRequests
    let variables = JSONValue.nameValueList(values)
    guard service.isIndexed, let label = podIndexLabel(of: service) else { return variables }
    let index: JSONValue = [
      "name": .string(ServicePodVolumes.indexVariable),
      "valueFrom": ["fieldRef": ["fieldPath": .string("metadata.labels['\(label)']")]],
    ]
    return .array(variables.elements + [index])
  }

  /// Escapes a string so that Kubernetes does not expand `$(NAME)` or reduce `$$` to `$`.
  static func escapingVariables(_ text: String) -> String {
    text.contains(bytes: "$(") || text.contains(bytes: "$$")
      ? text.replacing(bytes: "$", with: "$$") : text
  }

  private func containerPorts(of service: Service) -> JSONValue {
    let additional = service.exposed.filter { port in
      !service.ports.contains { ($0.target, $0.transport) == (port.target, port.transport) }
    }
    let ports = (service.ports + additional).map { port -> JSONValue in
      let fixed = service.isAllocatedByNode(port) ? nil : port
      return .omittingEmpty([
        "containerPort": .integer(port.target), "protocol": .string(port.transport),
        "hostPort": .integer(fixed?.published), "hostIP": .optionalString(fixed?.hostAddress),
      ])
    }
    return .array(ports.distinct(by: \.self))
  }

  /// Converts a health check to a readiness probe. Docker never restarts unhealthy containers.
  private func readinessProbe(_ check: ComposeHealthCheck) -> JSONValue {
    [
      "exec": ["command": .stringArray(check.command)],
      "periodSeconds": .integer(check.intervalSeconds),
      "timeoutSeconds": .integer(check.timeoutSeconds), "failureThreshold": .integer(check.retries),
    ]
  }

  private func hostAliases(of service: Service) -> JSONValue {
    var names: [String: [String]] = [:]
    for host in service.settings.hosts + (service.addresses?.hosts ?? []) {
      let address = host.address == "host-gateway" ? node?.address : host.address
      if let address { names[address, default: []].append(host.name) }
    }
    let sorted = names.sorted { $0.key < $1.key }
    return .array(sorted.map { ["ip": .string($0), "hostnames": .stringArray($1)] })
  }
}
