import Base
import JSON
import Objects

extension Validator {
  /// Validates a namespace's `spec.finalizers` (ValidateNamespaceFinalizeUpdate).
  mutating func namespaceFinalizers(_ object: JSONObject) {
    within("spec") { validator in
      guard let spec = object["spec"]?.object else { return }
      validator.eachString("finalizers", of: spec) { validator, finalizer in
        validator.invalid(nil, finalizer, NameSyntax.validateQualifiedName(finalizer))
        if !finalizer.utf8.contains(UInt8(ascii: "/")), finalizer != "kubernetes" {
          validator.invalid(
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
  mutating func ephemeralContainers(_ object: JSONObject, replacing old: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let volumes = PodVolumeNames(of: spec)
    let others = (spec["containers"]?.array ?? []) + (spec["initContainers"]?.array ?? [])
    var names = Set(others.compactMap { $0["name"]?.string })
    let targets = Set((spec["containers"]?.array ?? []).compactMap { $0["name"]?.string })
    within("spec") { validator in
      validator.each("ephemeralContainers", of: spec) { validator, container, _ in
        validator.container(container, volumes: volumes)
        let name = container["name"]?.string ?? ""
        if !name.isEmpty, !names.insert(name).inserted { validator.duplicate("name", name) }
        if let target = container["targetContainerName"]?.string, !target.isEmpty,
          !targets.contains(target)
        {
          validator.report(
            .notFound, "targetContainerName", value: GoText.quoted(target))
        }
        for member in container.members where !Self.ephemeralFields.contains(member.name) {
          if member.name == "resources", member.value.object?.isEmpty == true { continue }
          validator.forbidden(member.name, "cannot be set for an Ephemeral Container")
        }
      }
      validator.existingEphemeralContainers(spec, replacing: old["spec"]?.object ?? JSONObject())
    }
  }

  private mutating func existingEphemeralContainers(
    _ spec: JSONObject, replacing old: JSONObject
  ) {
    let byName = Dictionary(grouping: spec["ephemeralContainers"]?.array ?? []) { $0["name"] }
    for container in old["ephemeralContainers"]?.array ?? [] {
      let name = container["name"]?.string ?? ""
      guard let current = byName[container["name"]]?.first else {
        forbidden(
          "ephemeralContainers",
          "existing ephemeral containers \(GoText.quoted(name)) may not be removed\n")
        continue
      }
      if current != container {
        forbidden(
          "ephemeralContainers",
          "existing ephemeral containers \(GoText.quoted(name)) may not be changed\n")
      }
    }
  }

  // MARK: - Resize

  private static let resizable: Set<String> = ["cpu", "memory"]

  /// Only CPU and memory may change, and the pod's QoS class must stay the same
  /// (ValidatePodResize).
  mutating func resize(_ object: JSONObject, replacing old: JSONObject) {
    let spec = object["spec"]?.object ?? JSONObject()
    let before = old["spec"]?.object ?? JSONObject()
    guard before["resources"] == nil, spec["resources"] == nil else {
      return forbidden("spec.resources", "pods with pod-level resources cannot be resized")
    }
    let oldClass = PodDefaults.qosClass(of: before)
    within("spec") { validator in
      for list in ["containers", "initContainers"] {
        let oldContainers = before[list]?.array ?? []
        guard oldContainers.count == spec[list]?.array?.count ?? 0 else {
          validator.forbidden(list, "\(list) may not be added or removed on resize")
          continue
        }
        validator.each(list, of: spec) {
          $0.resize(container: $1, of: list, replacing: oldContainers[$2])
        }
      }
    }
    guard PodDefaults.qosClass(of: spec) != oldClass else { return }
    invalid("spec", oldClass, "Pod QOS Class may not change as a result of resizing")
  }

  private mutating func resize(container: JSONObject, of list: String, replacing old: JSONValue) {
    guard container["name"] == old["name"] else {
      return forbidden("name", "\(list) may not be renamed or reordered on resize")
    }
    ifObject("resources", of: container) { $0.resources($1) }
    within("resources") { validator in
      var changesOthers = false
      for field in ["requests", "limits"] {
        let new = ResourceList(value: container["resources"]?[field])
        let before = ResourceList(value: old["resources"]?[field])
        if Self.resizable.contains(where: { before[$0] != nil && new[$0] == nil }) {
          validator.forbidden(field, "resource \(field) cannot be removed")
        }
        let others = (new.entries + before.entries).filter { !Self.resizable.contains($0.name) }
        if others.contains(where: { new[$0.name] != before[$0.name] }) { changesOthers = true }
      }
      if changesOthers { validator.forbidden(nil, "only cpu and memory resources are mutable") }
    }
  }
}
