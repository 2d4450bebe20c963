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

  init(of spec: CoreV1.PodSpec) {
    for volume in spec.volumes { _ = insert(volume) }
  }

  /// Returns false if the volume's name is a duplicate.
  mutating func insert(_ volume: CoreV1.Volume) -> Bool {
    if volume.persistentVolumeClaim != nil || volume.ephemeral != nil {
      devices.insert(volume.name)
    }
    if volume.emptyDir != nil { emptyDirs.insert(volume.name) }
    return names.insert(volume.name).inserted
  }
}

/// Validates core/v1 VolumeDevice (ValidateVolumeDevices).
extension Validator {
  mutating func validateDevices(of container: CoreV1.Container, volumes: PodVolumeNames) {
    guard !container.volumeDevices.isEmpty else { return }
    var names: Set<String> = []
    var paths: Set<String> = []
    let mounts = Set(container.volumeMounts.map(\.name))
    let mountPaths = Set(container.volumeMounts.map(\.mountPath))
    forEach("volumeDevices", container.volumeDevices) { validator, device in
      let name = device.name
      let path = device.devicePath
      if name.isEmpty { validator.reportRequired("name") }
      if names.contains(name) { validator.reportInvalid("name", name, "must be unique") }
      if !volumes.names.contains(name) {
        validator.report(.notFound, "name", value: GoStringFormatting.quoted(name))
      } else if !volumes.devices.contains(name) {
        validator.reportInvalid(
          "name", name,
          "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode")
      }
      if path.isEmpty { validator.reportRequired("devicePath") }
      if paths.contains(path) { validator.reportInvalid("devicePath", path, "must be unique") }
      if path.split(byte: "/").contains("..") {
        validator.reportInvalid("devicePath", path, "can not contain backsteps ('..')")
      } else {
        paths.insert(path)
      }
      if mounts.contains(name) {
        validator.reportInvalid("name", name, "must not already exist in volumeMounts")
      }
      if mountPaths.contains(path) {
        validator.reportInvalid(
          "devicePath", path, "must not already exist as a path in volumeMounts")
      }
      if !name.isEmpty { names.insert(name) }
    }
  }
}
