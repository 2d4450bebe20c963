import Base
import JSON
import KubeClientCore
import Objects

/// The `volumes` of a service's pod, and the `volumeMounts` of its container.
struct ServicePodVolumes {
  private(set) var volumes: [JSONValue] = []
  private(set) var mounts: [JSONValue] = []

  static let indexVariable = "KEELSON_REPLICA"

  init(_ service: Service) {
    for mount in service.mounts {
      var (key, subpath) = ("subPath", mount.subpath)
      let suffix = subpath.map { "/" + $0 } ?? ""
      if service.isIndexed(mount) {
        (key, subpath) = ("subPathExpr", "$(\(Self.indexVariable))" + Translation.literal(suffix))
      } else if mount.volume?.hasReplicaDirectories == true {
        subpath = "0" + suffix
      }
      let device = mount.deviceAccess.map {
        "\(ContainerControl.deviceVolumePrefix)\($0)-\(ObjectName.digest(mount.target))"
      }
      add(
        Self.source(mount.source),
        named: device ?? mount.volume?.claimName ?? Self.name(for: mount.target),
        mount: [
          "mountPath": .string(mount.target), "readOnly": .flag(mount.isReadOnly),
          key: .text(subpath), "mountPropagation": .text(mount.propagation),
        ])
    }
    for file in service.files {
      let (kind, key) = file.object.isSecret ? ("secret", "secretName") : ("configMap", "name")
      add(
        [kind: [key: .string(file.object.name), "defaultMode": .integer(file.mode)]],
        named: Self.name(for: file.target),
        mount: [
          "mountPath": .string(file.target), "readOnly": true, "subPath": .string(FileObject.key),
        ])
    }
  }

  private mutating func add(_ source: JSONValue, named name: String, mount: JSONValue) {
    let named: JSONValue = ["name": .string(name)]
    let volume = JSONMergePatch.apply(source, to: named)
    if !volumes.contains(volume) { volumes.append(volume) }
    mounts.append(JSONMergePatch.apply(mount, to: named))
  }

  private static func name(for target: String) -> String {
    ObjectName.label("\(target.split(byte: "/").last ?? "root")-\(ObjectName.digest(target))")
  }

  private static func source(_ source: Mount.Source) -> JSONValue {
    switch source {
    case .volume(let volume): ["persistentVolumeClaim": ["claimName": .string(volume.claimName)]]
    case .host(let path, _): ["hostPath": ["path": .string(path)]]
    case .memory(let bytesMax):
      ["emptyDir": ["medium": "Memory", "sizeLimit": bytesMax.map(JSONValue.quantity) ?? .null]]
    case .scratch: ["emptyDir": [:]]
    }
  }
}
