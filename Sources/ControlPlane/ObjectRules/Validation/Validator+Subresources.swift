import Base
import JSON
import Objects

extension Validator {
  /// Validates a namespace's `spec.finalizers` (ValidateNamespaceFinalizeUpdate).
  mutating func validateNamespaceFinalizers(_ object: JSONObject) {
    withFieldPath("spec") { validator in
      validator.forEach("finalizers", CoreV1.Namespace(object).spec.finalizers) {
        validator, finalizer in
        validator.reportInvalid(nil, finalizer, NameSyntax.validateQualifiedName(finalizer))
        if !finalizer.utf8.contains(UInt8(ascii: "/")), finalizer != "kubernetes" {
          validator.reportInvalid(
            nil, finalizer, "name is neither a standard finalizer name nor is it fully qualified")
        }
      }
    }
  }

  // MARK: - Ephemeral containers

  /// The fields that an ephemeral container may set (core/v1 EphemeralContainer).
  private static let ephemeralFields: Set<String> = [
    "args", "command", "env", "envFrom", "image", "imagePullPolicy", "name",
    "securityContext", "stdin", "stdinOnce", "targetContainerName", "terminationMessagePath",
    "terminationMessagePolicy", "tty", "volumeDevices", "volumeMounts", "workingDir",
  ]

  /// Ephemeral containers may be added, but never changed or removed
  /// (ValidatePodEphemeralContainersUpdate).
  mutating func validateEphemeralContainers(_ object: JSONObject, replacing old: JSONObject) {
    let spec = CoreV1.Pod(object).spec
    let volumes = PodVolumeNames(of: spec)
    var names = Set((spec.containers + spec.initContainers).map(\.name))
    let targets = Set(spec.containers.map(\.name))
    withFieldPath("spec") { validator in
      validator.forEach("ephemeralContainers", spec.ephemeralContainers) { validator, container in
        validator.validateContainer(.init(container.json), volumes: volumes)
        let name = container.name
        if !name.isEmpty, !names.insert(name).inserted { validator.reportDuplicate("name", name) }
        if !container.targetContainerName.isEmpty, !targets.contains(container.targetContainerName)
        {
          validator.report(
            .notFound, "targetContainerName",
            value: GoStringFormatting.quoted(container.targetContainerName))
        }
        for member in container.json.members where !Self.ephemeralFields.contains(member.name) {
          if member.name == "resources", member.value.object?.isEmpty == true { continue }
          validator.reportForbidden(member.name, "cannot be set for an Ephemeral Container")
        }
      }
      validator.validateExistingEphemeralContainers(spec, replacing: CoreV1.Pod(old).spec)
    }
  }

  private mutating func validateExistingEphemeralContainers(
    _ spec: CoreV1.PodSpec, replacing old: CoreV1.PodSpec
  ) {
    let byName = Dictionary(grouping: spec.ephemeralContainers) { $0.name }
    for container in old.ephemeralContainers {
      let current = byName[container.name]?.first
      guard current != container else { continue }
      let name = GoStringFormatting.quoted(container.name)
      let change = current == nil ? "removed" : "changed"
      reportForbidden(
        "ephemeralContainers", "existing ephemeral containers \(name) may not be \(change)\n")
    }
  }

  // MARK: - Resize

  private static let resizable: Set<String> = ["cpu", "memory"]

  /// Only CPU and memory may change, and the pod's QoS class must stay the same
  /// (ValidatePodResize).
  mutating func validateResize(_ object: JSONObject, replacing old: JSONObject) {
    let (spec, before) = (CoreV1.Pod(object).spec, CoreV1.Pod(old).spec)
    let oldClass = PodDefaults.qosClass(of: before.json)
    withFieldPath("spec") { validator in
      validator.validatePodLevelResize(spec, replacing: CoreV1.Pod(old))
      for ((list, new), (_, old)) in zip(spec.containerLists, before.containerLists) {
        guard old.count == new.count else {
          validator.reportForbidden(list, "\(list) may not be added or removed on resize")
          continue
        }
        validator.forEach(list, Array(zip(new, old))) {
          $0.validateResize(container: $1.0, of: list, replacing: $1.1)
          // An invalid policy that is already stored must not prevent a resize.
          guard $1.0.resizePolicy != $1.1.resizePolicy else { return }
          $0.validateResizePolicy(of: $1.0)
          $0.validateResizeRestarts(of: $1.0, in: list, of: spec)
        }
      }
    }
    guard PodDefaults.qosClass(of: spec.json) != oldClass else { return }
    reportInvalid("spec", oldClass, "Pod QOS Class may not change as a result of resizing")
  }

  private mutating func validatePodLevelResize(_ spec: CoreV1.PodSpec, replacing old: CoreV1.Pod) {
    let before = old.spec.resources ?? .empty
    guard let resources = spec.resources else {
      if !before.isEmpty { reportForbidden("resources", "pod-level resources cannot be removed") }
      return
    }
    // A node reports no resources for host processes, which it cannot run with pod-level resources.
    let isUnsupported = old.status.allContainerStatuses.contains {
      $0.state.running != nil && $0.resources == nil
    }
    if isUnsupported, resources != before {
      reportForbidden(nil, "Pod running on node without support for resize")
    }
    withFieldPath("resources") { validator in
      validator.validatePodResources(resources, of: spec)
      validator.validateAmountsKept(resources, replacing: before, of: "pod-level resource")
    }
  }

  /// `subject` names the resources in messages.
  private mutating func validateAmountsKept(
    _ resources: CoreV1.ResourceRequirements, replacing old: CoreV1.ResourceRequirements,
    of subject: String
  ) {
    var changesOthers = false
    for (field, new, before) in [
      ("requests", resources.requests, old.requests), ("limits", resources.limits, old.limits),
    ] {
      if Self.resizable.contains(where: { before[$0] != nil && new[$0] == nil }) {
        reportForbidden(field, "\(subject) \(field) cannot be removed")
      }
      let others = (new.entries + before.entries).filter { !Self.resizable.contains($0.name) }
      if others.contains(where: { new[$0.name] != before[$0.name] }) { changesOthers = true }
    }
    if changesOthers { reportForbidden(nil, "only cpu and memory resources are mutable") }
  }

  private mutating func validateResize(
    container: CoreV1.Container, of list: String, replacing old: CoreV1.Container
  ) {
    guard container.name == old.name else {
      return reportForbidden("name", "\(list) may not be renamed or reordered on resize")
    }
    withFieldPath("resources") { validator in
      validator.validateResources(container.resources)
      validator.validateAmountsKept(container.resources, replacing: old.resources, of: "resource")
    }
  }
}
