import Base
import JSON
import Objects

/// Validates core/v1 Container.
extension Validator {
  mutating func containers(of spec: JSONObject, volumes: PodVolumeNames) {
    if (spec["containers"]?.array ?? []).isEmpty { required("containers") }
    var names: Set<String> = []
    var hostPorts: Set<String> = []
    each("containers", of: spec) { validator, container, _ in
      validator.container(container, volumes: volumes)
      let name = container["name"]?.string ?? ""
      if !names.insert(name).inserted { validator.duplicate("name", name) }
      validator.lifecycle(of: container)
      validator.probes(of: container)
      validator.restartRules(of: container, isSidecar: false)
      validator.hostPorts(of: container, seen: &hostPorts)
    }
    initContainers(of: spec, volumes: volumes, names: &names)
  }

  private mutating func initContainers(
    of spec: JSONObject, volumes: PodVolumeNames, names: inout Set<String>
  ) {
    guard spec["initContainers"] != nil else { return }
    var seen = names
    each("initContainers", of: spec) { validator, container, _ in
      validator.container(container, volumes: volumes)
      let name = container["name"]?.string ?? ""
      if !name.isEmpty, !seen.insert(name).inserted { validator.duplicate("name", name) }
      let policy = container["restartPolicy"]?.string
      validator.restartRules(of: container, isSidecar: policy == "Always")
      if policy == "Always" {
        validator.lifecycle(of: container)
        validator.probes(of: container)
        return
      }
      for field in ["lifecycle", "livenessProbe", "readinessProbe", "startupProbe"]
      where container[field]?.object != nil {
        validator.forbidden(
          field, "may not be set for init containers without restartPolicy=Always")
      }
    }
    names = seen
  }

  private mutating func restartRules(of container: JSONObject, isSidecar: Bool) {
    oneOf(["Always", "Never", "OnFailure"], "restartPolicy", of: container)
    guard container["restartPolicyRules"] != nil else { return }
    if container["restartPolicy"] == nil {
      required("restartPolicy", "must be specified together with restartPolicyRules")
    }
    if container["restartPolicyRules"]?.array?.count ?? 0 > 20 {
      report(.tooLong, "restartPolicyRules", "may not have more than 20 rules")
    }
    each("restartPolicyRules", of: container) { validator, json, _ in
      let rule = CoreV1.ContainerRestartRule(json)
      let actions = (isSidecar ? [] : ["Restart"]) + ["RestartAllContainers"]
      if !actions.contains(rule.action) { validator.unsupported("action", rule.action, actions) }
      guard let codes = rule.exitCodes else { return validator.required("exitCodes") }
      if codes.operator != "In", codes.operator != "NotIn" {
        validator.unsupported("exitCodes.operator", codes.operator, ["In", "NotIn"])
      }
      if codes.values.count > 255 {
        validator.report(.tooLong, "exitCodes.values", "may not have more than 255 values")
      }
    }
  }

  mutating func container(_ container: JSONObject, volumes: PodVolumeNames) {
    let name = container["name"]?.string ?? ""
    requiredLabel(name)
    if (container["image"]?.string ?? "").isEmpty { required("image") }
    oneOf(["File", "FallbackToLogsOnError"], "terminationMessagePolicy", of: container)
    ports(of: container)
    environment(of: container, volumes: volumes)
    mounts(of: container, volumes: volumes)
    devices(of: container, volumes: volumes)
    requiredOneOf(["Always", "IfNotPresent", "Never"], "imagePullPolicy", of: container)
    ifObject("resources", of: container) { $0.resources($1) }
    resizePolicy(of: container)
    securityContext(of: container)
  }

  private mutating func ports(of container: JSONObject) {
    guard container["ports"] != nil else { return }
    var names: Set<String> = []
    each("ports", of: container) { validator, port, _ in
      if let name = port["name"]?.string, !name.isEmpty {
        let messages = NameSyntax.validatePortName(name)
        validator.invalid("name", name, messages)
        if messages.isEmpty, !names.insert(name).inserted { validator.duplicate("name", name) }
      }
      let number = port["containerPort"]?.int64 ?? 0
      if number == 0 {
        validator.required("containerPort")
      } else {
        validator.portNumber("containerPort", number)
      }
      if let hostPort = port["hostPort"]?.int64, hostPort != 0 {
        validator.portNumber("hostPort", hostPort)
      }
      validator.requiredOneOf(["SCTP", "TCP", "UDP"], "protocol", of: port)
    }
  }

  mutating func portNumber(_ field: String, _ number: Int64) {
    for message in NameSyntax.validatePortNumber(number) { invalid(field, number, message) }
  }

  /// No two containers may use the same host port.
  private mutating func hostPorts(of container: JSONObject, seen: inout Set<String>) {
    guard case .array(let ports)? = container["ports"] else { return }
    for (position, port) in ports.enumerated() {
      guard let number = port["hostPort"]?.int64, number != 0 else { continue }
      let text =
        "\(port["protocol"]?.string ?? "")/\(port["hostIP"]?.string ?? "")/\(number)"
      if !seen.insert(text).inserted { duplicate("ports[\(position)].hostPort", text) }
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

  private mutating func environment(of container: JSONObject, volumes: PodVolumeNames) {
    each("env", of: container) { validator, variable, _ in
      let name = variable["name"]?.string ?? ""
      if name.isEmpty {
        validator.required("name")
      } else {
        validator.invalid("name", name, NameSyntax.validateEnvironmentName(name))
      }
      validator.valueFrom(of: variable, volumes: volumes)
    }
    each("envFrom", of: container) { validator, source, _ in
      if let prefix = source["prefix"]?.string, !prefix.isEmpty {
        validator.invalid("prefix", prefix, NameSyntax.validateEnvironmentName(prefix))
      }
      for field in ["configMapRef", "secretRef"] {
        validator.ifObject(field, of: source) { $0.referencedName(of: $1) }
      }
    }
    // Kubernetes reports the path of the list, not of the element.
    for source in container["envFrom"]?.array ?? [] {
      let count = ["configMapRef", "secretRef"].count { source[$0]?.object != nil }
      if count == 0 {
        invalid("envFrom", "", "must specify one of: `configMapRef` or `secretRef`")
      } else if count > 1 {
        invalid("envFrom", "", "may not have more than one field specified at a time")
      }
    }
  }

  private mutating func valueFrom(of variable: JSONObject, volumes: PodVolumeNames) {
    guard let source = variable["valueFrom"]?.object else { return }
    within("valueFrom") { validator in
      validator.ifObject("fieldRef", of: source) { $0.fieldReference($1) }
      validator.ifObject("resourceFieldRef", of: source) { $0.resourceReference($1) }
      for field in ["configMapKeyRef", "secretKeyRef"] {
        validator.ifObject(field, of: source) { validator, reference in
          validator.referencedName(of: reference)
          let key = reference["key"]?.string ?? ""
          if key.isEmpty {
            validator.required("key")
          } else {
            validator.invalid("key", key, NameSyntax.validateConfigKey(key))
          }
        }
      }
      validator.ifObject("fileKeyRef", of: source) { $0.fileReference($1, volumes: volumes) }
      let count = Self.sources.count { source[$0]?.object != nil }
      if count == 0 {
        validator.invalid(
          nil, "",
          "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, "
            + "`secretKeyRef` or `fileKeyRef`")
      } else if !(variable["value"]?.string ?? "").isEmpty {
        validator.invalid(nil, "", "may not be specified when `value` is not empty")
      } else if count > 1 {
        validator.invalid(nil, "", "may not have more than one field specified at a time")
      }
    }
  }

  private mutating func fileReference(_ json: JSONObject, volumes: PodVolumeNames) {
    let reference = CoreV1.FileKeySelector(json)
    requiredTexts(["key", "volumeName", "path"], of: json)
    noBacksteps("path", reference.path)
    guard !reference.volumeName.isEmpty, !volumes.emptyDirs.contains(reference.volumeName) else {
      return
    }
    guard volumes.names.contains(reference.volumeName) else {
      return report(.notFound, "volumeName", value: GoText.quoted(reference.volumeName))
    }
    invalid("volumeName", reference.volumeName, "must be an emptyDir volume")
  }

  private mutating func referencedName(of reference: JSONObject) {
    let name = reference["name"]?.string ?? ""
    invalid("name", name, NameSyntax.validateSubdomain(name))
  }

  private mutating func fieldReference(_ reference: JSONObject) {
    requiredOneOf(["v1"], "apiVersion", of: reference)
    let path = reference["fieldPath"]?.string ?? ""
    guard !path.isEmpty else { return required("fieldPath") }
    // A single label or annotation: metadata.labels['a'].
    if path.hasPrefix("metadata.labels['") || path.hasPrefix("metadata.annotations['") { return }
    if !Self.knownFields.contains(path) {
      invalid(
        "fieldPath", path, "error converting fieldPath: field label not supported: \(path)")
    } else if !Self.environmentFields.contains(path) {
      unsupported("fieldPath", path, Self.environmentFields.sorted())
    }
  }

  private static let resourceFields = [
    "limits.cpu", "limits.ephemeral-storage", "limits.memory", "requests.cpu",
    "requests.ephemeral-storage", "requests.memory",
  ]

  mutating func resourceReference(_ reference: JSONObject) {
    let resource = reference["resource"]?.string ?? ""
    if resource.isEmpty {
      required("resource")
    } else if !Self.resourceFields.contains(resource), !resource.contains("hugepages-") {
      unsupported("resource", resource, Self.resourceFields)
    }
  }

  // MARK: - Mounts

  private mutating func mounts(of container: JSONObject, volumes: PodVolumeNames) {
    guard container["volumeMounts"] != nil else { return }
    var paths: Set<String> = []
    let devices = Set((container["volumeDevices"]?.array ?? []).map { $0["name"]?.string ?? "" })
    let devicePaths = Set(
      (container["volumeDevices"]?.array ?? []).map { $0["devicePath"]?.string ?? "" })
    each("volumeMounts", of: container) { validator, mount, _ in
      let name = mount["name"]?.string ?? ""
      if name.isEmpty { validator.required("name") }
      if !volumes.names.contains(name) {
        validator.report(.notFound, "name", value: GoText.quoted(name))
      }
      let path = mount["mountPath"]?.string ?? ""
      if path.isEmpty { validator.required("mountPath") }
      if !paths.insert(path).inserted { validator.invalid("mountPath", path, "must be unique") }
      if devices.contains(name) {
        validator.invalid("name", name, "must not already exist in volumeDevices")
      }
      if devicePaths.contains(path) {
        validator.invalid("mountPath", path, "must not already exist as a path in volumeDevices")
      }
      if let expression = mount["subPathExpr"]?.string, !expression.isEmpty,
        !(mount["subPath"]?.string ?? "").isEmpty
      {
        validator.invalid(
          "subPathExpr", expression, "subPathExpr and subPath are mutually exclusive")
      }
    }
    // Kubernetes reports the path of the list, not of the element.
    within("volumeMounts") { validator in
      for mount in container["volumeMounts"]?.array ?? [] {
        for field in ["subPath", "subPathExpr"] {
          if let path = mount[field]?.string, !path.isEmpty {
            validator.descendingPath(field, path)
          }
        }
        validator.propagation(of: mount, in: container)
        validator.recursiveReadOnly(of: mount)
      }
    }
  }

  private mutating func propagation(of mount: JSONValue, in container: JSONObject) {
    guard let mode = mount["mountPropagation"]?.string else { return }
    let supported = ["Bidirectional", "HostToContainer", "None"]
    if !supported.contains(mode) { unsupported("mountPropagation", mode, supported) }
    if mode == "Bidirectional", container["securityContext"]?["privileged"]?.bool != true {
      forbidden(
        "mountPropagation",
        "Bidirectional mount propagation is available only to privileged containers")
    }
  }

  /// Validates `recursiveReadOnly` (validateMountRecursiveReadOnly).
  private mutating func recursiveReadOnly(of mount: JSONValue) {
    let field = "recursiveReadOnly"
    guard let mode = mount[field]?.string, mode != "Disabled" else { return }
    guard ["Enabled", "IfPossible"].contains(mode) else {
      return unsupported(field, mode, ["Disabled", "Enabled", "IfPossible"])
    }
    if mount["readOnly"]?.bool != true {
      forbidden(field, "may only be specified when readOnly is true")
    }
    if let propagation = mount["mountPropagation"]?.string, propagation != "None" {
      forbidden(field, "may only be specified when mountPropagation is None or not specified")
    }
  }

  /// Requires a relative path that does not leave its base directory (validateLocalDescendingPath).
  mutating func descendingPath(_ field: String, _ path: String) {
    if path.hasPrefix(bytes: "/") { invalid(field, path, "must be a relative path") }
    noBacksteps(field, path)
  }

  mutating func noBacksteps(_ field: String, _ path: String) {
    if path.split(byte: "/").contains("..") {
      invalid(field, path, "must not contain '..'")
    }
  }

  // MARK: - Security

  private mutating func securityContext(of container: JSONObject) {
    guard let context = container["securityContext"]?.object else { return }
    within("securityContext") { validator in
      validator.userOrGroupID("runAsUser", of: context)
      validator.userOrGroupID("runAsGroup", of: context)
      validator.oneOf(["Default", "Unmasked"], "procMount", of: context)
      validator.profiles(of: context)
      guard context["allowPrivilegeEscalation"]?.bool == false else { return }
      let dump = GoText.structure("core.SecurityContext", .object(context))
      if context["privileged"]?.bool == true {
        validator.report(
          .invalid, value: dump,
          "cannot set `allowPrivilegeEscalation` to false and `privileged` to true")
      }
      if context["capabilities"]?["add"]?.array?.contains("CAP_SYS_ADMIN") == true {
        validator.report(
          .invalid, value: dump,
          "cannot set `allowPrivilegeEscalation` to false and `capabilities.Add` CAP_SYS_ADMIN")
      }
    }
  }
}
