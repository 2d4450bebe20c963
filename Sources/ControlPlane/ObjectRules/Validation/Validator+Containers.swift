import Base
import JSON
import Objects

/// Validates core/v1 Container.
extension Validator {
  mutating func validateContainers(of spec: CoreV1.PodSpec, volumes: PodVolumeNames) {
    let containers = spec.containers
    if containers.isEmpty { reportRequired("containers") }
    var names: Set<String> = []
    var hostPorts: Set<String> = []
    forEach("containers", containers) { validator, container in
      validator.validateContainer(container, volumes: volumes)
      let name = container.name
      if !names.insert(name).inserted { validator.reportDuplicate("name", name) }
      validator.validateLifecycle(of: container)
      validator.validateProbes(of: container)
      validator.validateRestartRules(of: container, isSidecar: false)
      validator.validateResizeRestarts(of: container, in: "containers", of: spec)
      validator.validateHostPorts(of: container, seen: &hostPorts)
    }
    validateInitContainers(of: spec, volumes: volumes, names: &names)
  }

  private mutating func validateInitContainers(
    of spec: CoreV1.PodSpec, volumes: PodVolumeNames, names: inout Set<String>
  ) {
    forEach("initContainers", spec.initContainers) { validator, container in
      validator.validateContainer(container, volumes: volumes)
      let name = container.name
      if !name.isEmpty, !names.insert(name).inserted { validator.reportDuplicate("name", name) }
      validator.validateRestartRules(of: container, isSidecar: container.restartPolicy == "Always")
      validator.validateResizeRestarts(of: container, in: "initContainers", of: spec)
      if container.restartPolicy == "Always" {
        validator.validateLifecycle(of: container)
        validator.validateProbes(of: container)
        return
      }
      for field in ["lifecycle", "livenessProbe", "readinessProbe", "startupProbe"]
      where container.json[field]?.object != nil {
        validator.reportForbidden(
          field, "may not be set for init containers without restartPolicy=Always")
      }
    }
  }

  private mutating func validateRestartRules(of container: CoreV1.Container, isSidecar: Bool) {
    validateOneOf(["Always", "Never", "OnFailure"], "restartPolicy", container.restartPolicy)
    guard !container.restartPolicyRules.isEmpty else { return }
    if container.restartPolicy == nil {
      reportRequired("restartPolicy", "must be specified together with restartPolicyRules")
    }
    if container.restartPolicyRules.count > 20 {
      report(.tooLong, "restartPolicyRules", "may not have more than 20 rules")
    }
    forEach("restartPolicyRules", container.restartPolicyRules) { validator, rule in
      let actions = (isSidecar ? [] : ["Restart"]) + ["RestartAllContainers"]
      validator.validateOneOf(actions, "action", rule.action)
      guard let codes = rule.exitCodes else { return validator.reportRequired("exitCodes") }
      validator.validateOneOf(["In", "NotIn"], "exitCodes.operator", codes.operator)
      if codes.values.count > 255 {
        validator.report(.tooLong, "exitCodes.values", "may not have more than 255 values")
      }
    }
  }

  mutating func validateContainer(_ container: CoreV1.Container, volumes: PodVolumeNames) {
    requireName("name", container.name, NameSyntax.validateDNSLabel)
    if container.image.isEmpty { reportRequired("image") }
    validateOneOf(
      ["File", "FallbackToLogsOnError"], "terminationMessagePolicy", of: container.json)
    validatePorts(of: container)
    validateEnvironment(of: container, volumes: volumes)
    validateMounts(of: container, volumes: volumes)
    validateDevices(of: container, volumes: volumes)
    requireOneOf(["Always", "IfNotPresent", "Never"], "imagePullPolicy", container.imagePullPolicy)
    withFieldPath("resources") { $0.validateResources(container.resources) }
    validateResizePolicy(of: container)
    validateSecurityContext(of: container)
  }

  private mutating func validatePorts(of container: CoreV1.Container) {
    var names: Set<String> = []
    forEach("ports", container.ports) { validator, port in
      if !port.name.isEmpty {
        let messages = NameSyntax.validatePortName(port.name)
        validator.reportInvalid("name", port.name, messages)
        if messages.isEmpty, !names.insert(port.name).inserted {
          validator.reportDuplicate("name", port.name)
        }
      }
      if port.containerPort == 0 {
        validator.reportRequired("containerPort")
      } else {
        validator.validatePortNumber("containerPort", port.containerPort)
      }
      if port.hostPort != 0 { validator.validatePortNumber("hostPort", port.hostPort) }
      validator.requireOneOf(["SCTP", "TCP", "UDP"], "protocol", port.protocol)
    }
  }

  mutating func validatePortNumber(_ field: String, _ number: Int64) {
    for message in NameSyntax.validatePortNumber(number) { reportInvalid(field, number, message) }
  }

  /// No two containers may use the same host port.
  private mutating func validateHostPorts(of container: CoreV1.Container, seen: inout Set<String>) {
    for (position, port) in container.ports.enumerated() where port.hostPort != 0 {
      let text = "\(port.protocol)/\(port.hostIP)/\(port.hostPort)"
      if !seen.insert(text).inserted { reportDuplicate("ports[\(position)].hostPort", text) }
    }
  }

  // MARK: - Environment

  private static let environmentFields: Set<String> = [
    "metadata.name", "metadata.namespace", "metadata.uid", "spec.nodeName",
    "spec.serviceAccountName", "status.hostIP", "status.hostIPs", "status.podIP",
    "status.podIPs",
  ]
  /// The fields that the downward API supports, in variables or volumes.
  private static let knownFields: Set<String> = environmentFields.union([
    "metadata.annotations", "metadata.labels", "spec.restartPolicy", "spec.schedulerName",
    "status.phase",
  ])
  private static let sources = [
    "fieldRef", "resourceFieldRef", "configMapKeyRef", "secretKeyRef", "fileKeyRef",
  ]

  private mutating func validateEnvironment(of container: CoreV1.Container, volumes: PodVolumeNames)
  {
    forEach("env", container.env) { validator, variable in
      validator.requireName("name", variable.name, NameSyntax.validateEnvironmentName)
      validator.validateValueFrom(of: variable, volumes: volumes)
    }
    forEach("envFrom", container.envFrom) { validator, source in
      if !source.prefix.isEmpty {
        validator.reportInvalid(
          "prefix", source.prefix, NameSyntax.validateEnvironmentName(source.prefix))
      }
      validator.validateSubdomain("configMapRef.name", source.configMapRef?.name)
      validator.validateSubdomain("secretRef.name", source.secretRef?.name)
    }
    // Kubernetes reports the path of the list, not of the element.
    for source in container.envFrom {
      if source.configMapRef == nil, source.secretRef == nil {
        reportInvalid("envFrom", "", "must specify one of: `configMapRef` or `secretRef`")
      } else if source.configMapRef != nil, source.secretRef != nil {
        reportInvalid("envFrom", "", "may not have more than one field specified at a time")
      }
    }
  }

  private mutating func validateValueFrom(of variable: CoreV1.EnvVar, volumes: PodVolumeNames) {
    guard let source = variable.valueFrom else { return }
    withFieldPath("valueFrom") { validator in
      validator.withObjectIfPresent("fieldRef", source.fieldRef) { $0.validateFieldReference($1) }
      validator.withObjectIfPresent("resourceFieldRef", source.resourceFieldRef) {
        $0.validateResourceReference($1)
      }
      validator.withObjectIfPresent("configMapKeyRef", source.configMapKeyRef) {
        $0.validateKeyReference(name: $1.name, key: $1.key)
      }
      validator.withObjectIfPresent("secretKeyRef", source.secretKeyRef) {
        $0.validateKeyReference(name: $1.name, key: $1.key)
      }
      validator.withObjectIfPresent("fileKeyRef", source.fileKeyRef) {
        $0.validateFileReference($1, volumes: volumes)
      }
      let count = Self.sources.count { source.json[$0]?.object != nil }
      if count == 0 {
        validator.reportInvalid(
          nil, "",
          "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, "
            + "`secretKeyRef` or `fileKeyRef`")
      } else if !variable.value.isEmpty {
        validator.reportInvalid(nil, "", "may not be specified when `value` is not empty")
      } else if count > 1 {
        validator.reportInvalid(nil, "", "may not have more than one field specified at a time")
      }
    }
  }

  private mutating func validateFileReference(
    _ reference: CoreV1.FileKeySelector, volumes: PodVolumeNames
  ) {
    requireStrings(["key", "volumeName", "path"], of: reference.json)
    validateNoBacksteps("path", reference.path)
    guard !reference.volumeName.isEmpty, !volumes.emptyDirs.contains(reference.volumeName) else {
      return
    }
    guard volumes.names.contains(reference.volumeName) else {
      return report(.notFound, "volumeName", value: GoStringFormatting.quoted(reference.volumeName))
    }
    reportInvalid("volumeName", reference.volumeName, "must be an emptyDir volume")
  }

  private mutating func validateKeyReference(name: String, key: String) {
    validateSubdomain("name", name)
    requireName("key", key, NameSyntax.validateConfigKey)
  }

  private mutating func validateFieldReference(_ reference: CoreV1.ObjectFieldSelector) {
    requireOneOf(["v1"], "apiVersion", reference.apiVersion)
    let path = reference.fieldPath
    guard !path.isEmpty else { return reportRequired("fieldPath") }
    // A single label or annotation: metadata.labels['a'].
    if path.hasPrefix("metadata.labels['") || path.hasPrefix("metadata.annotations['") { return }
    if !Self.knownFields.contains(path) {
      reportInvalid(
        "fieldPath", path, "error converting fieldPath: field label not supported: \(path)")
    } else if !Self.environmentFields.contains(path) {
      reportUnsupported("fieldPath", path, Self.environmentFields.sorted())
    }
  }

  private static let resourceFields = [
    "limits.cpu", "limits.ephemeral-storage", "limits.memory", "requests.cpu",
    "requests.ephemeral-storage", "requests.memory",
  ]

  mutating func validateResourceReference(_ reference: CoreV1.ResourceFieldSelector) {
    let resource = reference.resource
    if resource.isEmpty {
      reportRequired("resource")
    } else if !Self.resourceFields.contains(resource), !resource.contains("hugepages-") {
      reportUnsupported("resource", resource, Self.resourceFields)
    }
  }

  // MARK: - Mounts

  private mutating func validateMounts(of container: CoreV1.Container, volumes: PodVolumeNames) {
    let mounts = container.volumeMounts
    guard !mounts.isEmpty else { return }
    var paths: Set<String> = []
    let devices = Set(container.volumeDevices.map(\.name))
    let devicePaths = Set(container.volumeDevices.map(\.devicePath))
    forEach("volumeMounts", mounts) { validator, mount in
      let name = mount.name
      if name.isEmpty { validator.reportRequired("name") }
      if !volumes.names.contains(name) {
        validator.report(.notFound, "name", value: GoStringFormatting.quoted(name))
      }
      let path = mount.mountPath
      if path.isEmpty { validator.reportRequired("mountPath") }
      if !paths.insert(path).inserted {
        validator.reportInvalid("mountPath", path, "must be unique")
      }
      if devices.contains(name) {
        validator.reportInvalid("name", name, "must not already exist in volumeDevices")
      }
      if devicePaths.contains(path) {
        validator.reportInvalid(
          "mountPath", path, "must not already exist as a path in volumeDevices")
      }
      if !mount.subPathExpr.isEmpty, !mount.subPath.isEmpty {
        validator.reportInvalid(
          "subPathExpr", mount.subPathExpr, "subPathExpr and subPath are mutually exclusive")
      }
    }
    // Kubernetes reports the path of the list, not of the element.
    withFieldPath("volumeMounts") { validator in
      for mount in mounts {
        validator.validateDescendingPath("subPath", mount.subPath)
        validator.validateDescendingPath("subPathExpr", mount.subPathExpr)
        validator.validatePropagation(of: mount, in: container)
        validator.validateRecursiveReadOnly(of: mount)
      }
    }
  }

  private mutating func validatePropagation(
    of mount: CoreV1.VolumeMount, in container: CoreV1.Container
  ) {
    guard let mode = mount.mountPropagation else { return }
    validateOneOf(["Bidirectional", "HostToContainer", "None"], "mountPropagation", mode)
    if mode == "Bidirectional", container.securityContext?.privileged != true {
      reportForbidden(
        "mountPropagation",
        "Bidirectional mount propagation is available only to privileged containers")
    }
  }

  /// Validates `recursiveReadOnly` (validateMountRecursiveReadOnly).
  private mutating func validateRecursiveReadOnly(of mount: CoreV1.VolumeMount) {
    let field = "recursiveReadOnly"
    guard let mode = mount.recursiveReadOnly, mode != "Disabled" else { return }
    guard ["Enabled", "IfPossible"].contains(mode) else {
      return reportUnsupported(field, mode, ["Disabled", "Enabled", "IfPossible"])
    }
    if !mount.readOnly { reportForbidden(field, "may only be specified when readOnly is true") }
    if let propagation = mount.mountPropagation, propagation != "None" {
      reportForbidden(field, "may only be specified when mountPropagation is None or not specified")
    }
  }

  /// Requires a relative path that does not leave its base directory (validateLocalDescendingPath).
  mutating func validateDescendingPath(_ field: String, _ path: String) {
    if path.hasPrefix(bytes: "/") { reportInvalid(field, path, "must be a relative path") }
    validateNoBacksteps(field, path)
  }

  mutating func validateNoBacksteps(_ field: String, _ path: String) {
    if path.split(byte: "/").contains("..") {
      reportInvalid(field, path, "must not contain '..'")
    }
  }

  // MARK: - Security

  private mutating func validateSecurityContext(of container: CoreV1.Container) {
    guard let context = container.securityContext else { return }
    withFieldPath("securityContext") { validator in
      validator.validateUserOrGroupID("runAsUser", context.runAsUser)
      validator.validateUserOrGroupID("runAsGroup", context.runAsGroup)
      validator.validateOneOf(["Default", "Unmasked"], "procMount", context.procMount)
      validator.validateSeccompAndAppArmorProfiles(context.seccompProfile, context.appArmorProfile)
      guard context.allowPrivilegeEscalation == false else { return }
      if context.privileged == true {
        validator.reportInvalid(
          nil, context.value, as: "core.SecurityContext",
          "cannot set `allowPrivilegeEscalation` to false and `privileged` to true")
      }
      if context.capabilities?.add.contains("CAP_SYS_ADMIN") == true {
        validator.reportInvalid(
          nil, context.value, as: "core.SecurityContext",
          "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN")
      }
    }
  }
}
