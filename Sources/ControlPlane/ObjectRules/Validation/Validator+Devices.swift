import Base
import JSON
import Objects

/// The names of a pod's volumes, for validating the references in its containers.
struct PodVolumeNames {
  private(set) var names: Set<String> = []
  /// The volumes that may be used as block devices.
  private(set) var devices: Set<String> = []

  private(set) var emptyDirs: Set<String> = []

  init() {}

  init(of spec: JSONObject) {
    for volume in spec["volumes"]?.array ?? [] { _ = insert(volume) }
  }

  /// Adds a volume. Returns false if its name is a duplicate.
  mutating func insert(_ volume: JSONValue) -> Bool {
    let name = volume["name"]?.string ?? ""
    if volume["persistentVolumeClaim"]?.object != nil || volume["ephemeral"]?.object != nil {
      devices.insert(name)
    }
    if volume["emptyDir"]?.object != nil { emptyDirs.insert(name) }
    return names.insert(name).inserted
  }
}

/// Validates core/v1 VolumeDevice (ValidateVolumeDevices).
extension Validator {
  mutating func devices(of container: JSONObject, volumes: PodVolumeNames) {
    guard container["volumeDevices"] != nil else { return }
    var names: Set<String> = []
    var paths: Set<String> = []
    let mounts = Set((container["volumeMounts"]?.array ?? []).map { $0["name"]?.string ?? "" })
    let mountPaths = Set(
      (container["volumeMounts"]?.array ?? []).map { $0["mountPath"]?.string ?? "" })
    each("volumeDevices", of: container) { validator, device, _ in
      let name = device["name"]?.string ?? ""
      let path = device["devicePath"]?.string ?? ""
      if name.isEmpty { validator.required("name") }
      if names.contains(name) { validator.invalid("name", name, "must be unique") }
      if !volumes.names.contains(name) {
        validator.report(.notFound, "name", value: GoText.quoted(name))
      } else if !volumes.devices.contains(name) {
        validator.invalid(
          "name", name,
          "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode")
      }
      if path.isEmpty { validator.required("devicePath") }
      if paths.contains(path) { validator.invalid("devicePath", path, "must be unique") }
      if path.split(byte: "/").contains("..") {
        validator.invalid("devicePath", path, "can not contain backsteps ('..')")
      } else {
        paths.insert(path)
      }
      if mounts.contains(name) {
        validator.invalid("name", name, "must not already exist in volumeMounts")
      }
      if mountPaths.contains(path) {
        validator.invalid("devicePath", path, "must not already exist as a path in volumeMounts")
      }
      if !name.isEmpty { names.insert(name) }
    }
  }
}
